"""Saves a rotated copy of a scan with its resolution: rotate.py SCAN DEGREES COPY.png"""

import sys

from PIL import Image, ImageOps

if __name__ == "__main__":
    scan, degrees, copy = sys.argv[1:]
    with Image.open(scan) as image:
        resolution = {"dpi": tuple(map(float, image.info["dpi"]))} if "dpi" in image.info else {}
        upright = ImageOps.exif_transpose(image) or image
        upright.rotate(int(degrees), expand=True).save(copy, compress_level=1, **resolution)

#!/usr/bin/env python3
"""Reads pages with PP-OCRv6 (PyPI rapidocr 3.10.0, onnxruntime) on one thread.

The version matters: this uses private parts of rapidocr. Protocol: docs/reference/engine-protocol.md.
"""

from collections import Counter
from typing import Any

import cv2
import numpy as np
from PIL import Image
from rapidocr import RapidOCR
from rapidocr.ch_ppocr_rec.typings import TextRecInput

from line_protocol import Line, ReadError, Word, serve
from reading_order import joined, reading_order

MAX_PIXELS = 100_000_000  # A1 at 300 dpi has 70 million
SIDE = 2000  # pixels; lines are sought on a copy no larger than this, letters read from the full page
HEIGHT = 48  # pixels; the height of the lines that the recogniser was trained on
LONGEST = 100  # times as long as high: a rule, no line of text; reading it would take gigabytes
SPACE = 0.15  # a blank is set between letters where its chance reached this, though it was not the best guess
TURN = 0.75  # lines below this mean score are read upside down too
SCORE = 0.5  # lines below this are left out

Char = tuple[str, float, float, float]  # letter, place along the line 0...1, score, chance of a blank before it


class Decoder:
    """Letters from the recogniser's frames. Unlike rapidocr's own, it keeps the weak blanks that scans often lose."""

    def __init__(self, alphabet: list[str]) -> None:
        self.alphabet, self.blank = alphabet, alphabet.index(" ")

    def __call__(self, batch: Any, *_: Any, wh_ratio_list: list[float], max_wh_ratio: float) -> Any:
        frames = batch[0]  # one line at a time
        best = frames.argmax(axis=1)
        used = max(1.0, len(best) * wh_ratio_list[0] / max_wh_ratio)  # the rest is padding
        chars, end = [], 0
        for i in map(int, np.flatnonzero((best != 0) & (best != np.concatenate(([0], best[:-1]))))):
            gap = float(frames[end:i, self.blank].max(initial=0))
            chars.append((self.alphabet[best[i]], min(1.0, (i + 0.5) / used), float(frames[i, best[i]]), gap))
            end = i + 1
        return [("", 0.0)], [chars]


def mean_score(chars: list[Char]) -> float:
    return round(sum(char[2] for char in chars) / max(1, len(chars)), 3)


def split_words(chars: list[Char]) -> list[list[Char]]:
    """Splits a line's letters at blanks, certain and weak ones."""
    words: list[list[Char]] = [[]]
    for char in chars:
        last = words[-1][-1][0] if words[-1] else ""
        if char[0].isspace() or (char[3] > SPACE and char[0].isalnum() and (last.isalnum() or last in ",;:.!?)")):
            words.append([])
        if not char[0].isspace():
            words[-1].append(char)
    return [word for word in words if word]


def placed(corners: Any, chars: list[Char]) -> Line:
    """The line with a box for each word. `corners`: clockwise from where the text begins."""
    words, half = [], 0.5 / len(chars)
    start, along = corners[[0, 3]], corners[[1, 2]] - corners[[0, 3]]
    for word in split_words(chars):
        ends = max(0.0, word[0][1] - half), min(1.0, word[-1][1] + half)
        points = np.concatenate([start + end * along for end in ends])
        left, up, right, down = map(int, (*points.min(axis=0), *np.ceil(points.max(axis=0))))
        words.append(Word(text="".join(char[0] for char in word), score=mean_score(word), box=(left, up, right, down)))
    return joined(words)


def cut(image: Any, corners: Any) -> tuple[Any, Any]:
    """The line as a level strip, and its corners clockwise from where the text begins."""
    width, height = (max(2, int(np.linalg.norm(corners[0] - corners[i]))) for i in (1, 3))
    target = np.array([[0, 0], [width, 0], [width, height], [0, height]], np.float32)
    turn = cv2.getPerspectiveTransform(corners.astype(np.float32), target)
    strip = cv2.warpPerspective(image, turn, (width, height), borderMode=cv2.BORDER_REPLICATE, flags=cv2.INTER_CUBIC)
    if height >= 1.5 * width:  # text that runs up or down the page
        strip, corners = np.rot90(strip), np.roll(corners, -1, axis=0)
    if strip.shape[0] > HEIGHT:
        size = max(1, round(strip.shape[1] * HEIGHT / strip.shape[0])), HEIGHT
        strip = cv2.resize(strip, size, interpolation=cv2.INTER_AREA)
    return np.ascontiguousarray(strip), corners


def load(path: str) -> Any:
    """The page as stored (an EXIF turn is not applied, as in Tesseract), transparent parts white."""
    try:
        with Image.open(path) as file:
            if file.width * file.height > MAX_PIXELS:
                raise ReadError("too_large", f"{file.width} x {file.height} pixels; at most {MAX_PIXELS:,} are read")
            page = Image.new("RGBA", file.size, "white")
            page.alpha_composite(file.convert("RGBA"))
            return np.ascontiguousarray(np.asarray(page)[:, :, 2::-1])  # OpenCV wants blue first
    except (OSError, ValueError, SyntaxError) as error:
        raise ReadError("unreadable_image", f"{path}: {error}") from error


def quarter(corners: Any) -> int:
    """Where the text runs: 0 to the right, 1 down, 2 to the left, 3 up."""
    across, down = corners[1] - corners[0]
    return (0 if across > 0 else 2) if abs(across) >= abs(down) else (1 if down > 0 else 3)


class PaddleReader:
    def __init__(self) -> None:
        cv2.setNumThreads(1)
        Image.MAX_IMAGE_PIXELS = None  # load() has its own limit
        runtime = {"intra_op_num_threads": 1, "inter_op_num_threads": 1, "enable_cpu_mem_arena": True}  # arena: faster
        engine: Any = RapidOCR(params={f"EngineConfig.onnxruntime.{name}": value for name, value in runtime.items()})
        self.find, self.recognise = engine._load_det_model(), engine._load_rec_model()
        self.recognise.postprocess_op = Decoder(self.recognise.postprocess_op.character)

    def read(self, path: str, language: str) -> dict[str, Any]:
        """All lines of the page in reading order. One model reads all its languages, so `language` is unused."""
        image = load(path)
        height, width = image.shape[:2]
        scale = min(1.0, SIDE / max(height, width))
        size = max(1, round(width * scale)), max(1, round(height * scale))
        small = cv2.resize(image, size, interpolation=cv2.INTER_AREA) if scale < 1 else image
        # The detector enlarges the short side to 736 pixels: a strip would grow without bound, so it gets a margin.
        margin = 0, max(0, size[0] // 4 - size[1]), 0, max(0, size[1] // 4 - size[0])
        boxes = self.find(cv2.copyMakeBorder(small, *margin, cv2.BORDER_CONSTANT, value=(255, 255, 255))).boxes
        found = self.letters([cut(image, np.array(box, float) / scale) for box in (() if boxes is None else boxes)])
        stand = Counter(quarter(corners) for corners, chars in found for _ in chars)
        turns = max(stand, key=stand.__getitem__, default=0)  # the page may lie on its side or head
        for _ in range(turns):  # anticlockwise, until it stands upright
            found = [(np.stack([corners[:, 1], width - corners[:, 0]], axis=1), chars) for corners, chars in found]
            width, height = height, width
        lines = reading_order([placed(corners, chars) for corners, chars in found])
        text = "\n".join(line["text"] for line in lines)
        return {"width": width, "height": height, "turned": 90 * turns, "text": text, "lines": lines}

    def letters(self, strips: list[tuple[Any, Any]]) -> list[tuple[Any, list[Char]]]:
        """Reads the strips. rapidocr's own test for upside-down lines turns upright typescript over: not used."""
        found = []
        for strip, upright in strips:
            if strip.shape[1] > LONGEST * strip.shape[0]:
                continue
            corners = upright
            chars = self.recognise(TextRecInput(img=[strip], return_word_box=True)).word_results[0]
            if mean_score(chars) < TURN:
                turned = np.ascontiguousarray(np.rot90(strip, 2))
                other = self.recognise(TextRecInput(img=[turned], return_word_box=True)).word_results[0]
                if mean_score(other) > mean_score(chars) + 0.05:
                    chars, corners = other, np.roll(corners, 2, axis=0)
            if mean_score(chars) >= SCORE and split_words(chars):
                found.append((corners, chars))
        return found


if __name__ == "__main__":
    serve(lambda: PaddleReader().read)

# shellcheck shell=bash
mkdir -p books/annals
cp "$REPOSITORY/Tests/Fixtures/corpus/images/eng_library.png" books/annals/1.png
cp "$REPOSITORY/Tests/Fixtures/corpus/images/eng_slip.png" books/annals/2.png
cat >mets.xml <<'XML'
<mets xmlns="http://www.loc.gov/METS/" xmlns:xlink="http://www.w3.org/1999/xlink">
  <fileSec><fileGrp USE="MAX">
    <file ID="f1" MIMETYPE="image/png"><FLocat LOCTYPE="URL" xlink:href="books/annals/1.png"/></file>
    <file ID="f2" MIMETYPE="image/png"><FLocat LOCTYPE="URL" xlink:href="books/annals/2.png"/></file>
  </fileGrp></fileSec>
  <structMap TYPE="PHYSICAL"><div TYPE="physSequence">
    <div TYPE="page" ORDER="1"><fptr FILEID="f1"/></div>
    <div TYPE="page" ORDER="2"><fptr FILEID="f2"/></div>
  </div></structMap>
</mets>
XML
ocr-node start --config cluster.conf --detach

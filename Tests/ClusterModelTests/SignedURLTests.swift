import ClusterModel
import TestHarness
import Testing

@Suite(.computes) struct SignedURLTests {
    @Test(arguments: [
        ("https://user:p@ss@host/a.tif", "https://host/a.tif"),
        ("https://host/a@b.tif?page=2", "https://host/a@b.tif?page=2"),
        ("https://host/a?versionId=7&X-Amz-Credential=k&X-Amz-Signature=s", "https://host/a?versionId=7"),
        ("https://host/a?X-Goog-Date=1&X-Goog-Signature=s", "https://host/a"),
        ("https://host/a?sv=1&se=2&sp=r&sig=s", "https://host/a"),
        ("https://host/a?Expires=1&Signature=s&Key-Pair-Id=k", "https://host/a"),
        ("https://host/a.tif?token=0123456789abcdef", "https://host/a.tif"),
        ("https://host/get?signature=Cod.12&access_token=s", "https://host/get?signature=Cod.12"),
        ("https://user:p/w@host/a.tif", "https://host/a.tif"),
        ("https://host:8443/a@2x.tif", "https://host:8443/a@2x.tif"),
        ("ftp://user:pw@host/a.tif", "ftp://host/a.tif"),
        ("s3://key:se/cret@bucket/a.tif", "s3://bucket/a.tif"),
        ("s3://bucket/a:/b:c@d.tif", "s3://bucket/a:/b:c@d.tif"),
        ("/scans/a?password=b.tif", "/scans/a?password=b.tif"),
    ])
    func `a name has no secret and keeps what identifies the file`(url: String, name: String) {
        #expect(SourceReference(bytes: Array(url.utf8)).withoutSecrets.text == name)
    }

    @Test(arguments: [
        ("'smb://u:p@w@h/a' and /x/HTTP:/u:1@h:80/b", "'smb://h/a' and /x/HTTP:/h:80/b"),
        ("http://h:80/a@2x.png", "http://h:80/a@2x.png"), ("http://[::1]/a@b", "http://[::1]/a@b"),
        ("http://h: ask me@home", "http://h: ask me@home"), ("http://", "http://"),
    ])
    func `an error has no password`(message: String, shown: String) {
        let error = OperationError(message, hint: message)
        #expect(error.message == shown && error.hint == shown)
    }

    @Test func `a short token is hidden, and tells files apart even if the path names an image`() {
        let names = ["xyz1", "xyz2"].map {
            SourceReference(bytes: Array("https://host/page.png?token=\($0)".utf8)).withoutSecrets
        }
        #expect(names[0] != names[1] && !names[0].text.contains("xyz") && names[0].withoutSecrets == names[0])
    }

    @Test func `a token that may identify the file is hidden, and still tells files apart`() {
        let names = ["0123456789abcdef", "0123456789abcdeg"].map {
            SourceReference(bytes: Array("https://host/get?token=\($0)".utf8)).withoutSecrets
        }
        #expect(names[0] != names[1] && !names[0].text.contains("0123456789"))
        #expect(names[0].withoutSecrets == names[0])
    }
}

"""A certificate authority that Homeport did not make: it uses only the `openssl` program."""

import pathlib
import shutil
import subprocess

import harness as c

KEY_OPTIONS = {"rsa": ("rsa:2048",), "ec": ("ec", "-pkeyopt", "ec_paramgen_curve:P-256")}
AUTHORITY = "basicConstraints=critical,CA:TRUE\nkeyUsage=critical,keyCertSign,cRLSign\n"


def openssl(*args, stdin=b""):
    done = subprocess.run(["openssl", *map(str, args)], input=stdin, capture_output=True)
    c.check(done.returncode == 0, done)
    return done.stdout


class OutsideCa:
    """A root, whose certificate is `root`, and an intermediate CA that signs all certificates."""

    def __init__(self, directory, keys="ec"):
        if shutil.which("openssl") is None:
            c.skip("no openssl here: apt-get install openssl")
        self.directory = pathlib.Path(directory)
        self.directory.mkdir()
        self.keys = keys
        self.root = self.directory / "root.crt"
        self.intermediate = self.directory / "intermediate.crt"
        self.sign(self.directory / "root", "/CN=Example root", AUTHORITY,
                  "-key", self.directory / "root.key")
        self.sign(self.directory / "intermediate", "/CN=Example intermediate", AUTHORITY,
                  "-CA", self.root, "-CAkey", self.directory / "root.key")

    def sign(self, stem, subject, extensions, *signer, days=30):
        request = openssl("req", "-new", "-newkey", *KEY_OPTIONS[self.keys], "-nodes",
                          "-keyout", f"{stem}.key", "-subj", subject)
        file = self.directory / "extensions"
        file.write_text(extensions)
        openssl("x509", "-req", *signer, "-days", days, "-extfile", file, "-out", f"{stem}.crt",
                stdin=request)

    def issue(self, name, uri=None, subject="/O=Example", days=30):
        """Writes NAME.key, and NAME.crt with the intermediate. Returns the path of NAME.

        The certificate is for a client or for a server on 127.0.0.1. With days=-1 it has expired.
        """
        stem = self.directory / name
        names = "IP:127.0.0.1" + (f",URI:{uri}" if uri else "")
        self.sign(stem, subject, f"subjectAltName={names}\nextendedKeyUsage=serverAuth,clientAuth",
                  "-CA", self.intermediate, "-CAkey", self.directory / "intermediate.key",
                  days=days)
        with open(f"{stem}.crt", "a") as chain:
            chain.write(self.intermediate.read_text())
        return stem

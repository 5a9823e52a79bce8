#cloud-config
# User data of a machine that joins a cluster when it boots and drains when it is taken away. docs/start/spot-instances.md says what
# to fill in: the seeds, and where the package and the key come from. Neither belongs into user data: every process of the
# machine can read that. Both are fetched with the machine's own role.

package_update: true

# As the package makes it: its node starts at once and has to be able to read the key then.
users:
  - default
  - name: ocr
    system: true
    homedir: /var/lib/ocr
    no_create_home: true
    shell: /usr/sbin/nologin

write_files:
  - path: /etc/ocr-cluster/cluster.conf
    owner: root:root
    permissions: "0644"
    content: |
      [cluster]
      # Two or three nodes that live long, the same on every machine. A name with several addresses is as good.
      seeds = ["ocr-seed-1.internal:7400", "ocr-seed-2.internal:7400"]
      key = "/etc/ocr-cluster/cluster.key"

      [listen]
      address = "0.0.0.0:7400"

      [cloud]
      # The node takes its zone from the cloud and spreads replicas across zones. Elsewhere, set `zone` above [cluster].
      provider = "auto"
  - path: /usr/local/sbin/ocr-node-setup
    owner: root:root
    permissions: "0755"
    content: |
      #!/bin/sh
      # Fetches the cluster's key and the package, whose service joins by itself. Tried again until it works: a role may take
      # a moment after boot.
      set -eu
      # s3:// or https://
      KEY=s3://CHANGE-ME/ocr-cluster/cluster.key
      # The Debian package, or for any distribution the portable archive, whose name must end in .tar.gz.
      PACKAGE=s3://CHANGE-ME/ocr-cluster/ocr-cluster.deb
      # Models of other languages: tesseract-ocr-deu … With the archive, they are downloaded from GitHub, and "deu" works too.
      LANGUAGES="tesseract-ocr-eng"
      # The models that your batches' options need: "yes" for handwriting, --quality best and --reader paddle, and the
      # languages for --model best, such as "deu eng". They are downloaded from PyPI, Hugging Face and GitHub.
      HANDWRITING=no
      QUALITY_BEST=no
      READER_PADDLE=no
      MODEL_BEST=""
      PATH="$PATH:/snap/bin"
      again() {
          what=$1
          shift
          tries=0
          until "$@"; do
              tries=$((tries + 1))
              [ "$tries" -lt 30 ] || { echo "ocr-node-setup: $what" >&2; exit 1; }
              sleep 5
          done
      }
      # Debian has the AWS CLI as a package. Ubuntu 24.04 has none, and a snap of Amazon's. Amazon Linux comes with it.
      install_aws() {
          command -v aws >/dev/null || apt-get install -y awscli || snap install aws-cli --classic || dnf install -y awscli2
      }
      fetch() {
          case "$1" in
          s3://*)
              again "the AWS CLI cannot be installed" install_aws
              again "$1 cannot be fetched" aws s3 cp --only-show-errors "$1" "$2"
              ;;
          *) again "$1 cannot be fetched" curl -fsSL -o "$2" "$1" ;;
          esac
      }
      install_package() {
          fetch "$PACKAGE" /run/ocr-cluster.deb
          # The configuration above stays instead of the package's.
          # shellcheck disable=SC2086 # One word per package.
          again "the package cannot be installed" apt-get install -y -o Dpkg::Options::=--force-confold \
              /run/ocr-cluster.deb $LANGUAGES
          rm -f /run/ocr-cluster.deb
      }
      install_archive() {
          fetch "$PACKAGE" /run/ocr-cluster.tar.gz
          install -d -m 755 /opt/ocr-cluster
          tar -xzf /run/ocr-cluster.tar.gz -C /opt/ocr-cluster --strip-components=1
          rm -f /run/ocr-cluster.tar.gz
          for language in $(echo "$LANGUAGES" | sed 's/tesseract-ocr-//g; s/-/_/g'); do
              [ -e "/opt/ocr-cluster/share/ocr-cluster/tessdata/$language.traineddata" ] ||
                  again "$language cannot be installed" /opt/ocr-cluster/bin/ocr-node models install fast "$language"
          done
          /opt/ocr-cluster/share/ocr-cluster/install-service.sh
      }
      has_python() { python3 -c 'import ensurepip, sys; sys.exit(sys.version_info < (3, 11))' 2>/dev/null; }
      # Debian packages venv separately. Ubuntu 22.04, RHEL 9 and Amazon Linux have Python 3.11 beside an older default.
      install_python() {
          has_python || { apt-get install -y python3-venv && has_python; } ||
              apt-get install -y python3.11-venv || dnf install -y python3.11
      }
      umask 077
      fetch "$KEY" /etc/ocr-cluster/cluster.key
      chown ocr:ocr /etc/ocr-cluster/cluster.key
      chmod 400 /etc/ocr-cluster/cluster.key
      case "$PACKAGE" in
      *.tar.gz | *.tar.gz\?*) install_archive ;;
      *) install_package ;;
      esac
      # The service's user must be able to read the models.
      umask 022
      if [ "$HANDWRITING" = yes ]; then
          again "the handwriting model cannot be installed" ocr-node models install handwriting
      elif [ "$QUALITY_BEST" = yes ]; then
          again "the line model cannot be installed" ocr-node models install lines
      fi
      # shellcheck disable=SC2086 # One word per language.
      if [ -n "$MODEL_BEST" ]; then again "tessdata_best cannot be installed" ocr-node models install best $MODEL_BEST osd; fi
      if [ "$READER_PADDLE" = yes ]; then
          again "Python cannot be installed" install_python
          again "PaddleOCR cannot be installed" ocr-node readers install paddle
          systemctl restart ocr-node
      fi

runcmd:
  - [/usr/local/sbin/ocr-node-setup]

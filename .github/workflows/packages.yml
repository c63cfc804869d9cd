name: Packages

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
      - name: Compare the tag with the version
        run: |
          version="v$(cat Sources/Hosts/HoldfastCommands/VERSION)"
          if [ "$GITHUB_REF_NAME" != "$version" ]; then
            echo "::error::The tag is $GITHUB_REF_NAME, but the sources are $version."
            exit 1
          fi
      - name: Build the wheel, the .tar.gz and the .deb
        run: docker build --target packages --build-arg COMMIT="$GITHUB_SHA" --output dist .
      - uses: actions/upload-artifact@v4
        with:
          name: holdfast-${{ github.ref_name }}
          path: dist
          if-no-files-found: error

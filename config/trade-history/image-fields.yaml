# Lets the `images` of an overlay replace the image of an AppDeployment.
images:
  - { kind: AppDeployment, path: spec/image }

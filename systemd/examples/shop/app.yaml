# The application of a small shop: a web server, a worker, and the migration that both wait for.
# docs/ROLLOUTS.md explains how this directory is released: muster apply -f . --prune stack=shop --wait
x-app: &app
  labels: {stack: shop}
  user: nobody
  # A real application would have `image` or `artifacts` here. A release changes this one place.
  files: {shop.py: {config: shop/shop.py}}
  env:
    RELEASE: "1"
    DATABASE_URL: {template: "postgresql://{{secret db-user | url}}:{{secret db-password | url}}@10.0.0.50/shop"}
    REDIS_URL: {template: "redis://:{{secret redis-password | url}}@10.0.0.51"}
---
<<: *app
name: web
replicas: 2
command: [/usr/bin/python3, $(MUSTER_FILES)/shop.py, web]
after: [migrate]
port: auto
readiness: {httpGet: {path: /version}, periodSeconds: 1}
stopGracePeriod: 2m # for the longest download
service:
  routes: [{host: shop.example, certificate: {secret: shop-tls}, redirectToHttps: true}]
---
<<: *app
name: worker
command: [/usr/bin/python3, $(MUSTER_FILES)/shop.py, worker]
data: none # so that it fails over
after: [migrate]
killMode: mixed # the program that runs a task must not get SIGTERM
stopGracePeriod: 2m # for the longest task
---
<<: *app
name: migrate
command: [/usr/bin/python3, $(MUSTER_FILES)/shop.py, migrate]
after: [db]
job: {retries: 0}

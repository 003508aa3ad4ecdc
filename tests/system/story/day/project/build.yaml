set: {version: "1.4"}
tasks:
  clean: rm -f total.txt build.db
  build: {run: make -s, after: clean}
  test: {run: [make, -s, check], after: build, retries: 1, timeout: 10m}
  load:
    after: clean
    run: |
      sqlite3 -bail build.db <<'SQL'
      CREATE TABLE sales (item TEXT, n INT);
      .import --csv data/north.csv sales
      .import --csv data/south.csv sales
      SQL
  apples:
    after: clean
    run: |
      awk -F, '
        $1 == "apples" { n += $2 }
        END { print "apples", n }
      ' data/*.csv >stats.txt
  rows:
    after: [load, apples]
    shell: python3
    run: |
      import sqlite3
      count, = sqlite3.connect("build.db").execute("SELECT count(*) FROM sales").fetchone()
      with open("stats.txt", "a") as stats:
          print(count, "rows", file=stats)
  notes:
    after: test
    run: |
      echo "writing the notes"
      export LC_ALL=C
      total=$(cat total.txt) || exit
      sed "s/{{version}}/$version/;s/{{total}}/$total/" release.in >release.txt
finally: rm -f build.db

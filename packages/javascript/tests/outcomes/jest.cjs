require("./cases.cjs")(require("klamm").Cluster, require("@jest/globals"));

using Cavra.Actors.CommandAnalysis.Kubernetes;
using Cavra.Actors.CommandAnalysis.Sql;

namespace Cavra.Actors.CommandAnalysis.Reading.Rows;

/// <summary>The read-only syntax of clients for databases, clusters, containers and repositories.</summary>
internal static class ClientCommandSyntaxTable
{
    // Without a command or an inspection option such as `--scan`, redis-cli reads commands from standard input.
    private static readonly ReadOnlyCommandSyntax Redis = new(
        "=hpnauri --user= --pass= --no-auth-warning --raw --no-raw --csv --json --tls --cacert= --cert= --key= --pattern= --count= --scan --bigkeys "
            + "--memkeys --hotkeys --stat --latency",
        ",ping,info ...,dbsize,role,time,lastsave,ttl *,type *,exists ...,get *,strlen *,llen *,hlen *,scard *,zcard *,memory usage *,memory stats,"
            + "slowlog get ...,slowlog len,client list,config get *,latency latest,cluster info,cluster nodes,sentinel masters,sentinel replicas *,"
            + "sentinel get-master-addr-by-name *",
        ExtraCheck: read => read.Operands.Count > 0 || read.Options.Exists(o =>
            o.Name is "--scan" or "--bigkeys" or "--memkeys" or "--hotkeys" or "--stat" or "--latency"));

    private static readonly ReadOnlyCommandSyntax Docker = new(
        "aqlst =fn --all --quiet --latest --no-trunc --size --timestamps --no-stream --follow --filter= --format= --tail= --since= --until= "
            + "--type= =f",
        "ps ...,logs ...,inspect ...,stats ...,images ...,version,info,top ...,port ...,diff *,history *,container ls,image ls,network ls,network "
            + "inspect ...,volume ls,volume inspect ...,system df,compose ps ...,compose logs ...");

    private static readonly ReadOnlyCommandSyntax Kubectl = new(
        "Awpfq =nolLc --namespace= --output= --selector= --all-namespaces --no-headers --sort-by= --field-selector= --show-labels --label-columns= "
            + "--context= --cluster= --kubeconfig= --tail= --since= --since-time= --container= --previous --timestamps --prefix --all-containers --follow "
            + "--limit= --chunk-size= --request-timeout= --ignore-not-found --containers --timeout= --for= --all? --watch? --show-kind --revision= "
            + "--client? --list --types= --namespaced? --api-group= --verbs= --recursive --limit-bytes= --show-events? --sum",
        "get ...,describe ...,logs ...,top ...,explain ...,version,cluster-info,api-resources,api-versions,events,rollout status ...,rollout "
            + "history ...,auth can-i ...,auth whoami,config current-context,wait ...",
        ExtraCheck: read => IsFirstOperandTheVerb(read) && !MayReadSecrets(read));

    public static (string Names, ReadOnlyCommandSyntax Command)[] All { get; } =
    [
        ("mysql mariadb", SqlClientAnalyzer.MySql.QuerySyntax),
        ("psql", SqlClientAnalyzer.Psql.QuerySyntax),
        ("pg_isready", new("*")),
        ("pg_dump", new("acCOsvxwbB =hpUdtTnNSEZj --data-only --schema-only --no-owner --no-privileges --host= --port= --username= --dbname= "
            + "--table= --exclude-table= --schema= --exclude-schema= --no-password --inserts --column-inserts --if-exists --clean --create")),
        ("sqlite3", SqlClientAnalyzer.Sqlite.QuerySyntax),
        ("redis-cli", Redis),
        ("kubectl oc", Kubectl),
        ("docker podman", Docker),
        ("helm", new("aqA =no --namespace= --output= --all --all-namespaces --short --max=", "list,ls,status *,history *,version")),
        ("supervisorctl", new("=c", "status ...,avail,pid ...,version")),
        ("zpool", new("HLPpv =oT", "status ...,list ...,get ...,iostat ...,history ...")),
        ("zfs", new("Hprdt =ostSd", "list ...,get ...")),
        // Exclude `--output`, which writes a file, and `-c`, which can name a program to run.
        ("git", new("spbvarl =nCSGL --oneline --decorate? --stat? --numstat --shortstat --name-only --name-status --graph --all --short "
            + "--porcelain? --branch --cached --staged --no-pager --no-color --no-merges --merges --first-parent --reverse --list --tags --heads "
            + "--always --dirty? --abbrev-ref --show-toplevel --patch --follow --no-ext-diff --no-textconv --max-count= --since= --until= "
            + "--after= --before= --author= --grep= --format= --pretty? --date= --abbrev-commit --abbrev?",
                        "status ...,log ...,diff ...,show ...,blame ...,describe ...,rev-parse ...,ls-files ...,ls-tree ...,shortlog "
                            + "...,branch,tag,remote,remote show *,stash list,reflog,cat-file ...", ExtraCheck: IsReadOnlyGitCall)),
    ];

    /// <summary>
    /// Returns whether kubectl would use the first operand as its verb. Before the verb, kubectl treats the word after any option as its
    /// value, so <c>kubectl -p get patch</c> runs <c>patch</c>.
    /// </summary>
    private static bool IsFirstOperandTheVerb(ParsedCommandArguments parsed)
    {
        var index = 0;
        while (index < parsed.All.Count && parsed.All[index].Text is ['-', _, ..] option)
            index += option.Contains('=', StringComparison.Ordinal) || option is [_, not '-', _, ..] ? 1 : 2;
        return index < parsed.All.Count && parsed.All[index] == parsed.Operands[0];
    }

    /// <summary>Returns whether kubectl could fetch Secrets. Except for <c>logs</c>, <c>-f</c> names a manifest, which could list some.</summary>
    private static bool MayReadSecrets(ParsedCommandArguments parsed) => parsed.Operands[0].Text != "logs"
        && (parsed.Options.Exists(option => option.Name == "f")
            || (parsed.Operands[0].Text is not ("auth" or "explain") && parsed.Operands.Exists(KubectlArguments.NamesSecrets)));

    /// <summary>
    /// Rejects options that are mutating for specific Git subcommands: <c>branch -C x</c> copies a branch, and <c>stash -a list</c> stashes
    /// a path.
    /// </summary>
    private static bool IsReadOnlyGitCall(ParsedCommandArguments parsed)
    {
        var subcommandArgs = parsed.All.SkipWhile(word => word != parsed.Operands[0]).Skip(1).ToList();
        return !parsed.SeparateValues.Exists(value => value.Text.StartsWith("--ou", StringComparison.Ordinal)) && parsed.Operands[0].Text switch
        {
            "branch" => !subcommandArgs.Exists(word => word.Text is ['-', not '-', ..] && word.Text.Contains('C', StringComparison.Ordinal)),
            "stash" => subcommandArgs is [{ Text: "list" }, ..],
            _ => true,
        };
    }
}

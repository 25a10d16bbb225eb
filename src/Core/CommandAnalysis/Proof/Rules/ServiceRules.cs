using Cavra.Actors.CommandAnalysis.Reading;
using Cavra.Actors.CommandAnalysis.Sql;
using static Cavra.Actors.CommandAnalysis.Proof.ProgramRule;
using static Cavra.Actors.CommandAnalysis.Proof.ProgramRules;

namespace Cavra.Actors.CommandAnalysis.Proof.Rules;

/// <summary>
/// Read-only rules for clients of databases, clusters, container engines and repositories. Each subcommand has a separate option list.
/// </summary>
internal static class ServiceRules
{
    private const string Cluster = "=n --namespace= --context= --cluster= --kubeconfig= --request-timeout= ";
    private const string Selection = Cluster + "A =l --all-namespaces --selector= --chunk-size= ";

    private const string ContainerList = "aq =f --all --quiet --no-trunc --filter= --format= ";
    private const string ContainerLogs = "ft =n --follow --timestamps --tail= --since= --until= ";

    private const string Diff = "ps =SG ~C --stat? --numstat --shortstat --name-only --name-status --patch --no-color --no-ext-diff --no-textconv "
        + "--abbrev? ";

    private const string History = "=n --all --no-merges --merges --first-parent --reverse --max-count= --since= --until= --after= --before= "
        + "--author= --grep= --tags --format? --pretty? --date= ";

    private static readonly ProgramRule Kubectl = Getopt(Cluster).With(
        ("get", Getopt(Selection + "w =oL --output= --no-headers --sort-by= --field-selector= --show-labels --label-columns= --ignore-not-found",
            code: HasKnownResourceTypes)),
        ("describe", Getopt(Selection, code: HasKnownResourceTypes)),
        ("logs", Getopt(Cluster + "p =lc --selector= --tail= --since= --since-time= --container= --previous --timestamps --prefix --all-containers "
            + "--follow")),
        ("top", Getopt(Cluster).With(("pod pods po node nodes no", Getopt(Selection + "--containers --no-headers --sort-by= --field-selector=")))),
        ("explain", Getopt(Cluster + "=o --output=")),
        ("version api-resources api-versions", Getopt(Cluster + "=o --output= --no-headers --sort-by=", "")),
        ("cluster-info", Getopt(Cluster, "")),
        ("events", Getopt(Cluster + "Aw =o --all-namespaces --output= --no-headers", "")),
        ("rollout", Getopt(Cluster).With(("status", Getopt(Cluster + "w =l --selector=")), ("history", Getopt(Cluster + "=ol --output= --selector=")))),
        ("auth", Getopt(Cluster).With(("can-i", Getopt(Cluster + "A --all-namespaces --no-headers")))),
        ("config", Getopt(Cluster).With(("current-context", Getopt(Cluster, "")))));

    private static readonly ProgramRule Docker = Getopt("").With(
        ("ps", Getopt(ContainerList + "ls =n --latest --size", "")),
        ("logs", Getopt(ContainerLogs)),
        ("inspect", Getopt("s =f --format= --size --type=")),
        ("stats", Getopt("a --all --no-stream --no-trunc --format=")),
        ("images", Getopt(ContainerList)),
        ("version info", Getopt("=f --format=", "")),
        ("top port diff", Getopt("")),
        ("history", Getopt("q --quiet --no-trunc --format=")),
        ("container", Getopt("").With(("ls", Getopt(ContainerList + "ls =n --latest --size", "")))),
        ("image", Getopt("").With(("ls", Getopt(ContainerList, "")))),
        ("network volume", Getopt("").With(("ls", Getopt(ContainerList, "")), ("inspect", Getopt("=f --format=")))),
        ("system", Getopt("").With(("df", Getopt("--format=", "")))),
        ("compose", Custom("=f").With(("ps", Getopt("aq --all --quiet --no-trunc --filter= --format=")), ("logs", Getopt(ContainerLogs)))));

    // Git's revision parser is not getopt, so values that look like options are rejected. `remote show` is excluded because it contacts the
    // remote.
    private static readonly ProgramRule Git = Getopt("-C= --no-pager").With(
        ("status", Getopt("sbv --short --branch --porcelain?")),
        ("log show", Revisions(Diff + History + "=L --oneline --decorate? --graph --follow --abbrev-commit")),
        ("diff", Revisions(Diff + "--cached --staged")),
        ("shortlog", Revisions("sn --all --no-merges --since= --until= --after= --before= --author=")),
        ("blame", Revisions("slp =L --porcelain --date= --since=")),
        ("describe", Getopt("--tags --always --all --first-parent --dirty? --abbrev?")),
        ("rev-parse", Custom("--short --abbrev-ref --show-toplevel --all --tags")),
        ("ls-files", Getopt("sv --cached")),
        ("ls-tree", Getopt("rl --name-only --abbrev?")),
        ("cat-file", Getopt("ps")),
        ("branch", Getopt("arvl --all --list --no-color", "")),
        ("tag", Getopt("l ~n --list", "")),
        ("remote", Getopt("v", "")),
        ("reflog", Custom("=n --all --date=", "")),
        ("stash", Custom("", "* ...").With(("list", Custom("--oneline --stat? --date=", "")))));

    public static (string Names, ProgramRule Rule)[] All { get; } =
    [
        // A computed argument could be a connection string that changes settings.
        .. FromRows("pg_dump", usesGetopt: true, read => AreKnown(read.All)),
        .. FromRows("psql", usesGetopt: true, read => AreKnown(read.All) && SqlClient.Psql.IsReadOnly(read.All)),
        .. FromRows("mysql mariadb", usesGetopt: true, read => AreKnown(read.All) && SqlClient.MySql.IsReadOnly(read.All)),
        .. FromRows("sqlite3", usesGetopt: false, read => AreKnown(read.All) && SqlClient.Sqlite.IsReadOnly(read.All)),
        .. FromRows("redis-cli", usesGetopt: true).Select(row => (row.Names, row.Rule.StopAtOperand())),
        .. FromRows("supervisorctl", usesGetopt: false),
        ("kubectl oc", Kubectl),
        ("docker podman", Docker),
        ("git", Git),
        ("helm", Getopt("=n --namespace=").With(
            ("list ls", Getopt("aq =no --namespace= --output= --all --all-namespaces --short", "")),
            ("status history", Getopt("=no --namespace= --output=", "*")),
            ("version", Getopt("--short", "")))),
        ("zpool", Custom("").With(("status list get iostat history", Custom("HLPpv =oT")))),
        ("zfs", Custom("").With(("list get", Custom("Hpr =dostS")))),
    ];

    /// <summary>
    /// Creates a rule for a Git subcommand that takes revisions. Rejects <c>%G</c> format placeholders, which make Git start gpg. After
    /// <c>--</c>, every word is a path.
    /// </summary>
    private static ProgramRule Revisions(string options) => Getopt(options, code: read =>
        !read.SeparateValues.Exists(MayBeOption)
        && read.Values("--format", "--pretty").All(format => format.Text is null || (!format.Dynamic && !HasSignaturePlaceholder(format.Text))));

    private static bool HasSignaturePlaceholder(string format) =>
        format.Split('%').Skip(1).Any(rest => rest.TrimStart('+', '-', ' ').StartsWith('G'));

    /// <summary>
    /// Returns whether all kubectl resource types are constant. A computed type could be <c>secrets</c>, but a computed name of a known
    /// type is harmless.
    /// </summary>
    private static bool HasKnownResourceTypes(ReadingArguments read) => read.Operands.Index().All(operand =>
        !operand.Item.Splits && (!operand.Item.Dynamic || operand.Item.Text.Contains('/', StringComparison.Ordinal)
            || (operand.Index > 0 && !read.Operands[0].Text.Contains('/', StringComparison.Ordinal))));
}

using Cavra.Actors.CommandAnalysis.Reading;
using Cavra.Actors.CommandAnalysis.Sql;
using static Cavra.Actors.CommandAnalysis.Proof.ReadOnlyProgramRule;
using static Cavra.Actors.CommandAnalysis.Proof.ReadOnlyRuleCatalog;

namespace Cavra.Actors.CommandAnalysis.Proof.Rules;

/// <summary>
/// Read-only rules for clients of databases, clusters, container engines and repositories. Each subcommand has a separate option list.
/// </summary>
internal static class ReadOnlyClientRules
{
    private const string ClusterOptions = "=n --namespace= --context= --cluster= --kubeconfig= --request-timeout= ";
    private const string SelectorOptions = ClusterOptions + "A =l --all-namespaces --selector= --chunk-size= ";

    private const string ListOptions = "aq =f --all --quiet --no-trunc --filter= --format= ";
    private const string LogOptions = "ft =n --follow --timestamps --tail= --since= --until= ";

    private const string DiffOptions =
        "ps =SG ~C --stat? --numstat --shortstat --name-only --name-status --patch --no-color --no-ext-diff --no-textconv "
        + "--abbrev? ";

    private const string HistoryOptions = "=n --all --no-merges --merges --first-parent --reverse --max-count= --since= --until= --after= --before= "
        + "--author= --grep= --tags --format? --pretty? --date= ";

    private static readonly ReadOnlyProgramRule Kubectl = ForGetopt(ClusterOptions).WithSubcommands(
        ("get", ForGetopt(
            SelectorOptions + "w =oL --output= --no-headers --sort-by= --field-selector= --show-labels --label-columns= --ignore-not-found "
            + "--show-kind --watch?",
            code: HasKnownResourceTypes)),
        ("describe", ForGetopt(SelectorOptions + "--show-events?", code: HasKnownResourceTypes)),
        ("wait", ForGetopt(SelectorOptions + "--for= --timeout= --all? --field-selector=", code: HasKnownResourceTypes)),
        ("logs", ForGetopt(
            ClusterOptions + "pf =lc --selector= --tail= --since= --since-time= --container= --previous --timestamps --prefix --all-containers "
            + "--follow --limit-bytes=")),
        ("top", ForGetopt(ClusterOptions)
            .WithSubcommands(("pod pods po node nodes no", ForGetopt(SelectorOptions + "--containers --no-headers --sort-by= --field-selector= --sum")))),
        ("explain", ForGetopt(ClusterOptions + "=o --output= --recursive")),
        ("version api-resources api-versions", ForGetopt(
            ClusterOptions + "=o --output= --no-headers --sort-by= --client? --namespaced? --api-group= --verbs=", "")),
        ("cluster-info", ForGetopt(ClusterOptions, "")),
        ("events", ForGetopt(ClusterOptions + "Aw =o --all-namespaces --output= --no-headers --for= --types= --watch?", "")),
        ("rollout", ForGetopt(ClusterOptions).WithSubcommands(
            ("status", ForGetopt(ClusterOptions + "w =l --selector= --timeout= --watch? --revision=")),
            ("history", ForGetopt(ClusterOptions + "=ol --output= --selector= --revision=")))),
        ("auth", ForGetopt(ClusterOptions).WithSubcommands(
            ("can-i", ForGetopt(ClusterOptions + "Aq --all-namespaces --no-headers --list")),
            ("whoami", ForGetopt(ClusterOptions + "=o --output=", "")))),
        ("config", ForGetopt(ClusterOptions).WithSubcommands(("current-context", ForGetopt(ClusterOptions, "")))));

    private static readonly ReadOnlyProgramRule Docker = ForGetopt("").WithSubcommands(
        ("ps", ForGetopt(ListOptions + "ls =n --latest --size", "")),
        ("logs", ForGetopt(LogOptions)),
        ("inspect", ForGetopt("s =f --format= --size --type=")),
        ("stats", ForGetopt("a --all --no-stream --no-trunc --format=")),
        ("images", ForGetopt(ListOptions)),
        ("version info", ForGetopt("=f --format=", "")),
        ("top port diff", ForGetopt("")),
        ("history", ForGetopt("q --quiet --no-trunc --format=")),
        ("container", ForGetopt("").WithSubcommands(("ls", ForGetopt(ListOptions + "ls =n --latest --size", "")))),
        ("image", ForGetopt("").WithSubcommands(("ls", ForGetopt(ListOptions, "")))),
        ("network volume", ForGetopt("").WithSubcommands(("ls", ForGetopt(ListOptions, "")), ("inspect", ForGetopt("=f --format=")))),
        ("system", ForGetopt("").WithSubcommands(("df", ForGetopt("--format=", "")))),
        ("compose", ForCustomParser("=f")
            .WithSubcommands(("ps", ForGetopt("aq --all --quiet --no-trunc --filter= --format=")), ("logs", ForGetopt(LogOptions)))));

    // Git's revision parser is not getopt, so values that look like options are rejected. `remote show` is excluded because it contacts the
    // remote.
    private static readonly ReadOnlyProgramRule Git = ForGetopt("-C= --no-pager").WithSubcommands(
        ("status", ForGetopt("sbv --short --branch --porcelain?")),
        ("log show", CreateRevisionRule(DiffOptions + HistoryOptions + "=L --oneline --decorate? --graph --follow --abbrev-commit")),
        ("diff", CreateRevisionRule(DiffOptions + "--cached --staged")),
        ("shortlog", CreateRevisionRule("sn --all --no-merges --since= --until= --after= --before= --author=")),
        ("blame", CreateRevisionRule("slp =L --porcelain --date= --since=")),
        ("describe", ForGetopt("--tags --always --all --first-parent --dirty? --abbrev?")),
        ("rev-parse", ForCustomParser("--short --abbrev-ref --show-toplevel --all --tags")),
        ("ls-files", ForGetopt("sv --cached")),
        ("ls-tree", ForGetopt("rl --name-only --abbrev?")),
        ("cat-file", ForGetopt("ps")),
        ("branch", ForGetopt("arvl --all --list --no-color", "")),
        ("tag", ForGetopt("l ~n --list", "")),
        ("remote", ForGetopt("v", "")),
        ("reflog", ForCustomParser("=n --all --date=", "")),
        ("stash", ForCustomParser("", "* ...").WithSubcommands(("list", ForCustomParser("--oneline --stat? --date=", "")))));

    public static (string Names, ReadOnlyProgramRule Rule)[] All { get; } =
    [
        // A computed argument could be a connection string that changes settings.
        .. CreateRules("pg_dump", usesGetopt: true, read => AreAllConstant(read.All)),
        .. CreateRules("psql", usesGetopt: true, read => AreAllConstant(read.All) && SqlClientAnalyzer.Psql.IsReadOnly(read.All)),
        .. CreateRules("mysql mariadb", usesGetopt: true, read => AreAllConstant(read.All) && SqlClientAnalyzer.MySql.IsReadOnly(read.All)),
        .. CreateRules("sqlite3", usesGetopt: false, read => AreAllConstant(read.All) && SqlClientAnalyzer.Sqlite.IsReadOnly(read.All)),
        .. CreateRules("redis-cli", usesGetopt: true).Select(row => (row.Names, row.Rule.StopOptionsAtFirstOperand())),
        .. CreateRules("supervisorctl", usesGetopt: false),
        ("kubectl oc", Kubectl),
        ("docker podman", Docker),
        ("git", Git),
        ("helm", ForGetopt("=n --namespace=").WithSubcommands(
            ("list ls", ForGetopt("aqA =no --namespace= --output= --all --all-namespaces --short --max=", "")),
            ("status history", ForGetopt("=no --namespace= --output= --max=", "*")),
            ("version", ForGetopt("--short", "")))),
        ("zpool", ForCustomParser("").WithSubcommands(("status list get iostat history", ForCustomParser("HLPpv =oT")))),
        ("zfs", ForCustomParser("").WithSubcommands(("list get", ForCustomParser("Hpr =dostS")))),
    ];

    /// <summary>
    /// Creates a rule for a Git subcommand that takes revisions. Rejects <c>%G</c> format placeholders, which make Git start gpg. After
    /// <c>--</c>, every word is a path.
    /// </summary>
    private static ReadOnlyProgramRule CreateRevisionRule(string options) => ForGetopt(options, code: read =>
        !read.SeparateValues.Exists(MayBeOption)
        && read.GetOptionValues("--format", "--pretty")
            .All(format => format.Text is null || (!format.Dynamic && !HasSignaturePlaceholder(format.Text))));

    private static bool HasSignaturePlaceholder(string format) =>
        format.Split('%').Skip(1).Any(rest => rest.TrimStart('+', '-', ' ').StartsWith('G'));

    /// <summary>
    /// Returns whether all kubectl resource types are constant. A computed type could be <c>secrets</c>, but a computed name of a known
    /// type is harmless.
    /// </summary>
    private static bool HasKnownResourceTypes(ParsedCommandArguments parsed) => parsed.Operands.Index().All(operand =>
        !operand.Item.Splits && (!operand.Item.Dynamic || operand.Item.Text.Contains('/', StringComparison.Ordinal)
            || (operand.Index > 0 && !parsed.Operands[0].Text.Contains('/', StringComparison.Ordinal))));
}

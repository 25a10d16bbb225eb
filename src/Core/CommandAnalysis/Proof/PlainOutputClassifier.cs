using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis.Reading;

namespace Cavra.Actors.CommandAnalysis.Proof;

internal enum PlainOutputLayout
{
    /// <summary>At most one word.</summary>
    Word,

    /// <summary>One word on each line.</summary>
    Lines,

    /// <summary>Any number of words on each line.</summary>
    Words,
}

/// <summary>Output that consists of numbers or names, none of which can be an option or a file name pattern. It may be empty.</summary>
/// <param name="Prefix">The text with which each word starts.</param>
internal sealed record PlainOutput(PlainOutputLayout Layout, string Prefix = "");

/// <summary>Recognizes commands that print only process IDs, numbers or names, so that their output is safe as an operand.</summary>
internal static partial class PlainOutputClassifier
{
    private static readonly PlainOutput OneWord = new(PlainOutputLayout.Word);
    private static readonly PlainOutput OneWordPerLine = new(PlainOutputLayout.Lines);
    private static readonly PlainOutput SeveralWords = new(PlainOutputLayout.Words);

    private static readonly ReadOnlyCommandSyntax Pgrep = new("cfinox =dgGPuU --count --full --ignore-case --newest --oldest --exact");
    private static readonly ReadOnlyCommandSyntax Pidof = new("sx");
    private static readonly ReadOnlyCommandSyntax Systemctl = new("=p --property= --value", "show * ...", Requires: "--value");
    private static readonly ReadOnlyCommandSyntax Docker = new("aql =fn --all --quiet --filter=", "ps,images,container ls", Requires: "q --quiet");
    private static readonly ReadOnlyCommandSyntax Grep = new("iEFvwx", "*");

    private static readonly ReadOnlyCommandSyntax Kubectl = new(
        "A =lno --all-namespaces --no-headers --context= --field-selector= --namespace= --output= --selector= --sort-by=", "get * ...");

    /// <summary>Returns what the command prints, or null if that can be any text.</summary>
    /// <param name="getInput">Returns what the command before it in a pipeline prints.</param>
    public static PlainOutput? Classify(string program, IReadOnlyList<ShellWord> arguments, Func<PlainOutput?> getInput)
    {
        var text = arguments.Any(word => word.Dynamic || word.Text.Length == 0) ? null : string.Join(' ', arguments.Select(word => word.Text));
        return (program, text) switch
        {
            ("whoami" or "nproc" or "arch", "") or ("id", "-u" or "-g" or "-un" or "-gn") or ("uname", "-r" or "-m" or "-n" or "-s") => OneWord,
            ("hostname", "" or "-s" or "-f" or "--short" or "--fqdn") or ("wc", "-l") => OneWord,
            ("hostname", "-i" or "-I") => SeveralWords,
            ("date", not null) when PlainDateRegex.IsMatch(text) => OneWord,
            ("head" or "tail", "-1" or "-n1" or "-n 1") => getInput() is { Layout: PlainOutputLayout.Lines } lines
                ? lines with { Layout = PlainOutputLayout.Word }
                : getInput(),
            ("head" or "tail", not null) when LineCountRegex().IsMatch(text) => getInput(),
            ("sort", "" or "-n" or "-r" or "-u" or "-rn" or "-nr") or ("uniq", "") => getInput(),
            ("grep", not null) when Parse(Grep, arguments) is not null => getInput(),
            ("sudo", _) when arguments is [{ Dynamic: false, Text: "pgrep" or "pidof" or "docker" } inner, ..] =>
                Classify(inner.Text, [.. arguments.Skip(1)], getInput),
            _ => ClassifyListing(program, arguments),
        };
    }

    private static PlainOutput? ClassifyListing(string program, IReadOnlyList<ShellWord> arguments) => program switch
    {
        "pgrep" when Parse(Pgrep, arguments) is { } call && call.GetOptionValues("d").All(value => value is { Dynamic: false, Text: "," }) =>
            call.GetOptionValues("c", "d", "n", "o", "--count", "--newest", "--oldest").Any() ? OneWord : OneWordPerLine,
        "pidof" when Parse(Pidof, arguments) is { } call => call.Operands.Count == 1 && call.GetOptionValues("s").Any() ? OneWord : SeveralWords,
        "systemctl" when Parse(Systemctl, arguments) is { } call
            && call.GetOptionValues("p", "--property").ToList() is [{ Dynamic: false, Text: "MainPID" }] => OneWordPerLine,
        "docker" or "podman" when Parse(Docker, arguments) is not null => OneWordPerLine,
        "kubectl" or "oc" when Parse(Kubectl, arguments) is { Operands: [_, { Dynamic: false } type, ..] } call
            && FindResourcePrefix(type.Text) is { } prefix && call.GetOptionValues("o", "--output").ToList() is [{ Dynamic: false } format] =>
            format.Text switch
            {
                "name" => OneWordPerLine with { Prefix = prefix },
                "jsonpath={.items[0].metadata.name}" => OneWord,
                "jsonpath={.items[*].metadata.name}" => SeveralWords,
                _ => null,
            },
        _ => null,
    };

    /// <summary>Lists only types whose names must be DNS names. The name of a role, for example, can contain spaces.</summary>
    private static string? FindResourcePrefix(string type) => type switch
    {
        "pods" or "pod" or "po" => "pod/",
        "nodes" or "node" or "no" => "node/",
        "services" or "service" or "svc" => "service/",
        "namespaces" or "namespace" or "ns" => "namespace/",
        "deployments" or "deployment" or "deploy" => "deployment.apps/",
        "statefulsets" or "statefulset" or "sts" => "statefulset.apps/",
        "daemonsets" or "daemonset" or "ds" => "daemonset.apps/",
        "jobs" or "job" => "job.batch/",
        _ => null,
    };

    private static ParsedCommandArguments? Parse(ReadOnlyCommandSyntax syntax, IReadOnlyList<ShellWord> arguments) =>
        syntax.MatchArguments(arguments, out var parsed) == ReadOnlyMatchResult.ReadOnly && !parsed.Operands.Exists(ReadOnlyProgramRule.MayBeOption)
            ? parsed
            : null;

    private static BoundedRegex PlainDateRegex => field ??= new(
        @"\A(-u )?\+(%[YmdHMSFTsjy]|[A-Za-z0-9])(%[YmdHMSFTsjy]|[A-Za-z0-9_.:-])*\z", RegexOptions.ExplicitCapture);

    [GeneratedRegex(@"\A(-(n ?)?[0-9]+)?\z", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex LineCountRegex();
}

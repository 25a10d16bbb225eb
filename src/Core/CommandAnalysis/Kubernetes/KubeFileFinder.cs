using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis.Spelling;
using Cavra.Actors.Wire;

namespace Cavra.Actors.CommandAnalysis.Kubernetes;

public enum KubeFileKind
{
    /// <summary>A file, or a directory whose files are all read.</summary>
    Data,

    /// <summary>A manifest, or a directory of them.</summary>
    Manifests,

    Kustomization,

    /// <summary>A chart's directory or archive, or its name in a repository.</summary>
    Chart,
}

/// <summary>A path at the end of a word.</summary>
public sealed record KubeFileArgument(TypedWord Word, string Path, KubeFileKind Kind)
{
    public string Prefix => Word.Text[..^Path.Length];

    public bool IsUrl => Path.Contains("://", StringComparison.Ordinal);
}

/// <summary>Finds the files that a call of kubectl, oc or helm reads.</summary>
public static class KubeFileFinder
{
    // With other verbs and plugins, -f can mean a filter, or belong to another program.
    private static readonly FrozenSet<string> Verbs = WordSet.FromText("""
        annotate apply auth autoscale create delete describe diff edit expose get kustomize label patch process replace rollout scale set wait
        install lint template upgrade
        """);

    /// <summary>Returns the command with one option for each file of a list such as <c>-f a.yaml,b.yaml</c>.</summary>
    public static string SplitLists(string text)
    {
        var edits = new TextEdits(text);
        foreach (var call in KubeCall.FindAll(new(text)).Where(call => Verbs.Contains(call.Verb)))
        {
            foreach (var option in call.Options.Where(option => option.Last.IsLiteral && IsList(option) && FindInOption(call, option) is not null))
            {
                var options = option.Value!.Split(',').Select(value => $"{option.Name} {ShellQuoting.Quote(value)}");
                edits.Replace(option.Start, option.Last.End, string.Join(' ', options));
            }
        }

        return edits.Apply();
    }

    public static IEnumerable<KubeFileArgument> Find(KubeCall call)
    {
        if (!Verbs.Contains(call.Verb))
            return [];
        var named = call.Options.Select(option => FindInOption(call, option)).Append(FindOperand(call)).OfType<KubeFileArgument>();
        return named
            .Where(file => file is { Word.IsLiteral: true, Path: not ("" or "-") } && !file.Path.StartsWith("/dev/", StringComparison.Ordinal));
    }

    private static bool IsList(KubeOption option) =>
        option.Name is "-f" or "--filename" or "--values" or "--from-file" && option.Value?.Contains(',', StringComparison.Ordinal) == true;

    private static KubeFileArgument? FindInOption(KubeCall call, KubeOption option) => (option.Name, option.Value) switch
    {
        (_, null) => null,
        ("-f" or "--filename", var path) when !call.IsHelm => new(option.Last, path, KubeFileKind.Manifests),
        ("-k" or "--kustomize", var path) when !call.IsHelm => new(option.Last, path, KubeFileKind.Kustomization),
        ("--from-file" or "--set-file", var pair) => new(option.Last, pair.Split('=', 2)[^1], KubeFileKind.Data),
        ("-f" or "--values" or "--patch-file" or "--from-env-file" or "--cert" or "--key", var path) => new(option.Last, path, KubeFileKind.Data),
        _ => null,
    };

    private static KubeFileArgument? FindOperand(KubeCall call)
    {
        var last = call.Operands.LastOrDefault();
        return (call.IsHelm, call.Texts) switch
        {
            (true, ["upgrade", _, _] or ["install" or "template", _] or ["install" or "template", _, _]) =>
                new(last!, last!.Text, KubeFileKind.Chart),
            (false, ["kustomize", _]) => new(last!, last!.Text, KubeFileKind.Kustomization),
            _ => null,
        };
    }
}

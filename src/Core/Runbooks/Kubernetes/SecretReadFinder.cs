using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Kubernetes;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Kubernetes;

/// <summary>Finds the calls that read Secrets, or the values of a Helm release.</summary>
public static class SecretReadFinder
{
    /// <summary>Returns whether the output of a typed command is likely to have a Secret's values.</summary>
    public static bool PrintsValues(string text) => KubeCall.FindAll(new(text)).Exists(call => IsReleaseRead(call)
        || (FindSecretOperands(call).Any() && call.FindValue("-o", "--output") is { } format && SelectsValues(format)));

    /// <summary>
    /// Returns the command with an ordinary read in place of each of those calls, or null if it has none. If that is proven to only read, so
    /// is the original.
    /// </summary>
    internal static StepCommand? ReplaceReads(StepCommand command) => KubeCommandText.Rewrite(command, (line, edits) =>
    {
        foreach (var call in KubeCall.FindAll(line))
        {
            if (IsReleaseRead(call) && call.IsLiteral)
                edits.Replace(call.Call.Words[0].Start, call.Call.Words[^1].End, "kubectl get configmaps");
            foreach (var operand in FindSecretOperands(call))
                edits.Replace(operand, "configmaps");
        }
    });

    private static bool SelectsValues(string format) => format is "yaml" or "json"
        || format.Replace("metadata", "", StringComparison.Ordinal).Contains("data", StringComparison.Ordinal);

    private static bool IsReleaseRead(KubeCall call) => call is { Verb: "get", Call.Words: [{ Text: "helm" }, ..] };

    private static IEnumerable<TypedWord> FindSecretOperands(KubeCall call) => call is { IsHelm: false, Verb: "get" or "describe" }
        ? call.Operands.Skip(1).Where((word, index) => word.IsLiteral && NamesSecrets(word.Text, isFirst: index == 0))
        : [];

    private static bool NamesSecrets(string operand, bool isFirst) => (isFirst || operand.Contains('/', StringComparison.Ordinal))
        && operand.Split('/')[0].Split(',').Any(type => type.Split('.')[0].ToUpperInvariant() is "SECRET" or "SECRETS");
}

using Cavra.Actors.CommandAnalysis.Reading;

namespace Cavra.Actors.CommandAnalysis.Kubernetes;

/// <summary>Parses <c>kubectl exec</c>, <c>oc exec</c> and <c>oc rsh</c>, which run a command in a pod.</summary>
internal static class PodCommandParser
{
    private const string SharedOptions = "=n --namespace= --context= --cluster= --kubeconfig= --request-timeout=";
    private const string PodOptions = SharedOptions + " =c --container= --pod-running-timeout= --tty?";

    private static readonly ReadOnlyCommandSyntax BeforeVerb = new(SharedOptions, EndsAtOperand: true);
    private static readonly ReadOnlyCommandSyntax Exec = new(PodOptions + " iqt --stdin? --quiet?", "* * ...");
    private static readonly ReadOnlyCommandSyntax Rsh = new(PodOptions + " tT --no-tty?", "* * ...", EndsAtOperand: true);

    /// <summary>Returns the command that runs in the pod. Returns an empty list if there is none, or if an option is not known.</summary>
    public static IReadOnlyList<ShellWord> ParseCommand(string program, IReadOnlyList<ShellWord> arguments)
    {
        if (program is not ("kubectl" or "oc") || Parse(BeforeVerb, arguments) is not { Operands: [{ Dynamic: false } verb, .. var rest] })
            return [];
        if (verb.Text == "exec")
            return Parse(Exec, rest) is { HasEndMarker: true, OptionsEnd: 1 } exec ? exec.Operands[1..] : [];
        return program == "oc" && verb.Text == "rsh" && Parse(Rsh, rest) is { } rsh ? rsh.Operands[(rsh.Operands[1].Text == "--" ? 2 : 1)..] : [];
    }

    private static ParsedCommandArguments? Parse(ReadOnlyCommandSyntax syntax, IReadOnlyList<ShellWord> arguments) =>
        syntax.MatchArguments(arguments, out var parsed) == ReadOnlyMatchResult.ReadOnly ? parsed : null;
}

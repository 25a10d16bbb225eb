using Cavra.Actors.CommandAnalysis.Sql;

namespace Cavra.Actors.CommandAnalysis.Proof;

/// <summary>
/// Proves single commands of a script read-only, although the rest of the script may make changes. This shows that a word such as
/// <c>$(pgrep java)</c> cannot become an option, which the word as written does not.
/// </summary>
internal sealed class ProvenReadFinder(string text, bool isBash, bool isOnHosts, ImmutableArray<DeclaredTool> tools, bool usesKubeProxy)
{
    private readonly Lazy<(ILookup<int, UnexpandedCommand> Commands, ShellWordExpander Expander)?> _script = new(() =>
        ConstantVariableFinder.ParseIfTracked(text, isBash) is var (script, expander)
            ? (script.Commands.ToLookup(command => command.Start), expander)
            : null);

    /// <summary>Returns the proof for the command with these words, or null if it has none or needs none.</summary>
    public ReadOnlyProofResult? FindProof(IReadOnlyList<ShellWord> words)
    {
        if (words is not [{ Dynamic: false, Source: { } source } first, ..] || !(first.Text == "xargs" || words.Any(word => word.Dynamic)))
            return null;
        var program = NestedCommandFinder.GetProgramName(first.Text);
        if (ReadOnlyRuleCatalog.IsAlwaysReadOnly(program) || ReadOnlyBuiltinRules.IsReadOnlyCall(program, []) is not null
            || _script.Value is not var (commands, expander) || commands[source.Start].ToList() is not [var command]
            || command.Words.Count != words.Count)
            return null;
        var credentials = DeclaredCredentials.None with { UsesKubeProxy = usesKubeProxy };
        var proof = ReadOnlyCommandVerifier.VerifyScriptCommand(command, expander, credentials, tools, allowsSudo: isOnHosts);
        // A database client only reads if its SQL can be put into a read-only transaction, which depends on how the call is written.
        return proof.FailureReason is null && proof.Programs.All(name => SqlClientAnalyzer.FindByProgram(name) is null) ? proof : null;
    }
}

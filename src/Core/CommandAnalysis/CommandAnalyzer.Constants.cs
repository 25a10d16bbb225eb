using Cavra.Actors.CommandAnalysis.Proof;

namespace Cavra.Actors.CommandAnalysis;

/// <summary>Recognizes reads that take an operand from a constant variable, as in <c>NAMESPACE=shop; kubectl -n $NAMESPACE get pods</c>.</summary>
internal sealed partial class CommandAnalyzer
{
    /// <summary>Returns the script's commands, in the same order, with constant variables replaced. Returns null if there are no constants.</summary>
    private static IReadOnlyList<ScriptCommand>? ResolveConstants(string script, bool isBash, ParsedScript parsed)
    {
        if (parsed.Error is not null || !parsed.Commands.Any(command => command.Words.Any(word => word.Dependencies is not null))
            || ConstantVariableFinder.FindConstants(script, isBash) is not { Count: > 0 } constants)
            return null;
        return ShellScriptParser.Parse(script, isBash, constants) is { Error: null } resolved && resolved.Commands.Count == parsed.Commands.Count
            ? resolved.Commands
            : null;
    }

    /// <summary>
    /// Returns whether the constants show that a doubtful command only reads. Any other command is evaluated as written, so that rules
    /// keep treating an unquoted variable as any possible argument.
    /// </summary>
    private bool ShouldUseConstants(IReadOnlyList<ShellWord> written, IReadOnlyList<ShellWord> resolved)
    {
        if (written.SequenceEqual(resolved) || AnalyzeSeparately(resolved) is not { _opaque.Count: 0 } withConstants
            || !withConstants._commands.TrueForAll(command => command.AppearsReadOnly))
            return false;
        // SQL that comes from a variable stays opaque, because it cannot be wrapped in a read-only transaction.
        var asWritten = AnalyzeSeparately(written);
        return asWritten._opaque.Count == 0 && (written.Any(word => word.Splits) || asWritten._commands.Exists(command => !command.AppearsReadOnly));
    }

    private CommandAnalyzer AnalyzeSeparately(IReadOnlyList<ShellWord> words)
    {
        // Nested scripts are read as written, which keeps the work linear.
        var analyzer = new CommandAnalyzer(isOnHosts, tools, usesKubeProxy) { _depth = _depth, _isAsWritten = true };
        analyzer.AddCommand(words, CommandOrigin.Script);
        return analyzer;
    }
}

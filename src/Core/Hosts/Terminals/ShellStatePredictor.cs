using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.Hosts.Prompts;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Terminals;

/// <summary>
/// Calculates the variables and the directory that a script leaves when it succeeds. A null value is known only at run time, and an absent
/// name is not set. The directory is absolute, starts with <c>~/</c>, or is relative to the directory in which commands start.
/// </summary>
internal sealed class ShellStatePredictor
{
    private const int MaxValueLength = 1024;

    private readonly Dictionary<string, string?> _values;
    private readonly HashSet<string> _examined = new(StringComparer.Ordinal);

    private ShellStatePredictor(IReadOnlyDictionary<string, string?> start) => _values = new(start, StringComparer.Ordinal);

    public static Dictionary<string, string?> Predict(StepCommand command, ShellBlock block, IReadOnlyDictionary<string, string?> start)
    {
        var predictor = new ShellStatePredictor(start);
        if (block is { Assigned.Count: > 0, AssignsUnknownNames: false } && TryParse(command) is { } script)
            predictor.ReadScript(AdHocScript.ToAnalyzedText(command.Argv[0]), script);
        predictor.Forget(block.Assigned.Keys.Except(predictor._examined, StringComparer.Ordinal));
        return predictor._values;
    }

    private static StrictShellParseResult? TryParse(StepCommand command)
    {
        try
        {
            return ReadOnlyCommandVerifier.ParseCommand(command, allowsBracesInHereDocuments: true);
        }
        catch (UnsupportedShellException)
        {
            return null;
        }
    }

    /// <summary>Returns whether the statement ends the script with an error, as in <c>cd app || exit</c>.</summary>
    private static bool IsAbort(ShellStatement statement) =>
        statement is { Command.Words: [{ Literal: "exit" }, { Literal: [>= '1' and <= '9'] }] }
            or { Command.Words: [{ Literal: "exit" }], Joiner: "||" };

    private static bool MayEndWithSuccess(ShellStatement statement) =>
        statement.Command?.Words[0].Literal is "exit" or "exec" or "return" && !IsAbort(statement);

    /// <summary>Returns whether the script's success implies that of the pipeline.</summary>
    private static bool IsCertain(List<ShellPipeline> pipelines, int index)
    {
        var later = pipelines.Skip(index + 1).ToList();
        if (pipelines[index].Joiner is null)
            return later is not [{ Joiner: "||" } fallback, ..] || fallback.Statements.Exists(IsAbort);

        // `set -e` ignores a failure inside a chain, so only the last chain decides the exit code.
        var chainStart = pipelines.FindLastIndex(index, pipeline => pipeline.Joiner is null);
        return pipelines.Skip(chainStart + 1).All(pipeline => pipeline.Joiner == "&&");
    }

    /// <summary>Returns whether a later step's script can contain the value. The path of an input file is valid for one step only.</summary>
    private static bool CanBeWritten(string value) => value.Length <= MaxValueLength
        && !value.Any(char.IsControl)
        && !value.Contains(InputFile.Folder, StringComparison.Ordinal);

    private void ReadScript(string text, StrictShellParseResult script)
    {
        var pipelines = script.Pipelines.FindAll(pipeline => pipeline.Depth == 1);
        var mayHaveEnded = false;
        foreach (var (index, pipeline) in pipelines.Index())
        {
            var code = text[pipeline.Start..pipeline.End].Trim();
            var command = PromptScript.ToScript(code);
            var block = ShellBlock.Analyze(command);
            _examined.UnionWith(block.Assigned.Keys);
            if (code is ['(', not '(', ..])
                continue;

            var isSimple = pipeline is { HasPipe: false, Statements: [{ IsCompound: false }, ..] };
            if (mayHaveEnded || !isSimple || !IsCertain(pipelines, index) || !TryApply(command, block))
                Forget(block.Assigned.Keys);
            mayHaveEnded |= pipeline.Statements.Exists(MayEndWithSuccess);
        }
    }

    private bool TryApply(StepCommand command, ShellBlock block)
    {
        if (!block.Calls.IsSubsetOf(["cd", "export"]) || TryParse(command) is not { } script)
            return false;

        if (script is { Assignments: [], Commands: [{ Words: [{ Literal: "cd" }, var operand] }] })
        {
            Set(ShellVariable.Directory, FindDirectory(operand));
            Set(ShellVariableRules.PreviousDirectory, null);
            return true;
        }

        if (script.Commands.Count > 0 || script.ArithmeticOperands.Count > 0)
            return false;

        // `export NAME` is recorded as a list, and keeps the value.
        foreach (var (name, word, isList) in script.Assignments)
            Set(name, isList ? _values.GetValueOrDefault(name) : Expand(word.Pieces));
        return true;
    }

    private string? FindDirectory(UnexpandedWord operand)
    {
        if (_values.ContainsKey("CDPATH") || _values.ContainsKey("HOME") || operand.Pieces.Any(MayBeSplit))
            return null;

        if (operand.Pieces is [{ Symbol: "~", Kind: ShellWordPieceKind.Unknown } or { Kind: ShellWordPieceKind.Variable, Text: "HOME" }, ..])
            return Expand(operand.Pieces.Skip(1)) is { } rest and ("" or ['/', ..]) ? "~/" + rest.TrimStart('/') : null;

        if (Expand(operand.Pieces) is not ([not ('-' or '~'), ..] and var path))
            return null;

        if (path.StartsWith('/'))
            return Normalize(path);
        if (!_values.TryGetValue(ShellVariable.Directory, out var current))
            return path;
        return current is null ? null : Normalize(Path.Join(current, path));

        static string Normalize(string directory) =>
            directory.StartsWith('/') ? Path.TrimEndingDirectorySeparator(Path.GetFullPath(directory)) : directory;
    }

    private bool MayBeSplit(ShellWordPiece piece) =>
        piece is { Kind: ShellWordPieceKind.Variable, IsQuoted: false } && FindValue(piece.Text).AsSpan().ContainsAny(" *?[");

    private string? Expand(IEnumerable<ShellWordPiece> pieces)
    {
        var parts = pieces.Select(piece => piece.Kind switch
        {
            ShellWordPieceKind.Literal => piece.Text,
            ShellWordPieceKind.Variable => FindValue(piece.Text),
            _ => null,
        }).ToList();
        return parts.Contains(null) ? null : string.Concat(parts);
    }

    private string? FindValue(string name)
    {
        var value = _values.GetValueOrDefault(name);
        return name == ShellVariable.Directory && value is not ['/', ..] ? null : value;
    }

    private void Set(string name, string? value)
    {
        var isKnown = value is not null && CanBeWritten(value) && !ShellVariableRules.IsSecretName(name);
        _values[name] = isKnown ? value : null;
    }

    private void Forget(IEnumerable<string> names)
    {
        foreach (var name in names)
            _values[name] = null;
    }
}

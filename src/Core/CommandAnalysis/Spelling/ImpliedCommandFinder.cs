using Cavra.Actors.CommandAnalysis.Code;
using Cavra.Actors.CommandAnalysis.Reading;

namespace Cavra.Actors.CommandAnalysis.Spelling;

/// <summary>
/// Finds other spellings of a step's commands, and the commands among the arguments of unknown programs. Only rules are matched against
/// these. The allow list and the read-only proof ignore them, so they can only make a decision stricter.
/// </summary>
internal sealed class ImpliedCommandFinder
{
    private const int MaxWork = 2_000_000;

    private readonly List<AnalyzedCommand> _commands = [];
    private readonly List<(string Kind, string Detail)> _opaque = [];
    private readonly Queue<AnalyzedCommand> _pending = [];
    private readonly HashSet<string> _seen = new(StringComparer.Ordinal);
    private long _work;

    /// <summary>How certain it is that words are a command, which decides whether their opaque parts count.</summary>
    private enum Certainty
    {
        Possible,
        Certain,
    }

    public static CommandAnalysisResult Find(CommandAnalysisResult facts)
    {
        var finder = new ImpliedCommandFinder();
        foreach (var command in facts.Commands.Concat(facts.ComputedCommands))
            finder._pending.Enqueue(command);
        while (finder._work <= MaxWork && finder._pending.TryDequeue(out var command))
            finder.Expand(command);
        if (finder._work > MaxWork)
            finder._opaque.Add((OpaqueCommandKinds.Unreadable, "too many arguments could be commands; split the step"));
        return new(finder._commands, finder._opaque, facts.Functions);
    }

    private void Expand(AnalyzedCommand command)
    {
        if (!command.AppearsReadOnly && !command.IsFunction)
        {
            if (EquivalentCommandCatalog.FindAlias(command.Path, command.Arguments) is { } alias)
            {
                AddAnalyzed(alias, command, Certainty.Certain);
                return;
            }

            if (EquivalentCommandCatalog.FindEquivalent(command) is { } equivalent)
                _commands.Add(CommandAnalyzer.AnalyzeWords(equivalent, command).Commands[0] with { AppearsReadOnly = false });
        }

        // An unknown program can start a command anywhere, and need not pass on its input.
        var context = command with { Directory = null, Origin = CommandOrigin.Argv };
        var words = EmbeddedCommandScanner.SplitCommandOptions(command.Arguments.Skip(EmbeddedCommandScanner.FindFirstIndex(command)));
        foreach (var candidate in EmbeddedCommandScanner.ListCommands(words).TakeWhile(_ => _work <= MaxWork))
            AddCandidate(candidate, context);
        foreach (var code in EmbeddedCommandScanner.ListShellCode(command).Concat(EmbeddedCommandScanner.ListQuotedCommands(words)))
            AddAnalyzed([new("sh"), new("-c"), code], context, Certainty.Possible, skippedCount: 1);
    }

    private void AddCandidate(ArraySegment<ShellWord> words, AnalyzedCommand context)
    {
        _work++;
        var path = words[0].Text;
        var program = NestedCommandFinder.GetProgramName(path);
        var arguments = words[1..];
        if (HasKnownSyntax(path, arguments))
        {
            AddAnalyzed(words, context, EmbeddedCommandScanner.IsShellWithCode(program, arguments) ? Certainty.Certain : Certainty.Possible);
            return;
        }

        // Most words are no programs at all. They share their arguments, so that a long list of names takes linear time.
        _commands.Add(new AnalyzedCommand
        {
            Program = program,
            Path = path,
            Arguments = arguments,
            Origin = context.Origin,
            BecomeUser = context.BecomeUser,
            Subcommand = arguments.Count == 0 ? new(null, []) : new(arguments[0], arguments[1..]),
        });
    }

    private static bool HasKnownSyntax(string path, IReadOnlyList<ShellWord> arguments)
    {
        var program = NestedCommandFinder.GetProgramName(path);
        // These are often subcommands, as in `pulumi env init`. If they do start a command, the scan reaches it anyway.
        if (program is "env" or "time" or "watch" && arguments is not [{ Text: ['-', ..] }, ..])
            return false;
        return program is "rm" or "chmod" or "chown" or "apt-get" or "rc-service" or "xargs" or "sudo" or "doas"
            || ReadOnlyCommandCatalog.ContainsProgram(program)
            // A name such as node-12 is more likely a host than a version of an interpreter.
            || (InterpreterCatalog.FindByProgram(program) is not null && (!char.IsAsciiDigit(program[^1]) || arguments is [{ Text: ['-', ..] }, ..]))
            || EquivalentCommandCatalog.FindAlias(path, [.. arguments.Take(1)]) is not null;
    }

    /// <param name="skippedCount">The number of leading commands that only serve to have the others parsed.</param>
    private void AddAnalyzed(IReadOnlyList<ShellWord> words, AnalyzedCommand context, Certainty certainty, int skippedCount = 0)
    {
        var text = string.Join('\0', words.Select(word => $"{(word.Dynamic ? "?" : "=")}{(word.Splits ? "*" : "=")}{word.KnownStart}\0{word.Text}"));
        _work += text.Length;
        if (_work > MaxWork || !_seen.Add($"{certainty} {context.Origin} {context.BecomeUser} {context.Directory}\0{text}"))
            return;
        var facts = CommandAnalyzer.AnalyzeWords(words, context);
        _opaque.AddRange(facts.Opaque.Where(part => certainty == Certainty.Certain || part.Kind == OpaqueCommandKinds.HiddenSql));
        foreach (var command in facts.Commands.Skip(skippedCount).Concat(facts.ComputedCommands))
        {
            _commands.Add(command);
            _pending.Enqueue(command);
        }
    }
}

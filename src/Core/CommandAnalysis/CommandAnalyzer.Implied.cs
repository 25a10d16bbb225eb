namespace Cavra.Actors.CommandAnalysis;

/// <summary>Provides what <see cref="Spelling.ImpliedCommandFinder"/> needs from the analysis.</summary>
internal sealed partial class CommandAnalyzer
{
    private readonly List<AnalyzedCommand> _computedCommands = [];

    // The directory in which the command that is being added starts, if that is known.
    private string? _directory;

    /// <summary>Analyzes words as a command with the user, directory and origin of another.</summary>
    public static CommandAnalysisResult AnalyzeWords(IReadOnlyList<ShellWord> words, AnalyzedCommand context)
    {
        var analyzer = new CommandAnalyzer(isOnHosts: true) { _account = context.BecomeUser, _directory = context.Directory };
        analyzer.AddCommand(words, context.Origin);
        return analyzer.ToResult();
    }

    private CommandAnalysisResult ToResult() => new([.. _commands, .. _variants], _opaque, _functions) { ComputedCommands = _computedCommands };

    private void AddComputedCommand(IReadOnlyList<ShellWord> words, CommandOrigin origin)
    {
        var sourceNote = words[0].Text.Length == 0 ? "" : $" from {words[0].Text}";
        ReportOpaque(OpaqueCommandKinds.DynamicProgram, $"the program name is computed{sourceNote} at run time");
        _computedCommands.Add(new AnalyzedCommand
        {
            Program = "(computed)",
            Path = "(computed)",
            ComputedName = words[0],
            Arguments = [.. words.Skip(1)],
            Origin = origin,
            Subcommand = new Subcommand(null, []),
            BecomeUser = _account,
        });
    }
}

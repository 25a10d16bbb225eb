using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Reading;

namespace Cavra.Actors.Hosts.Programs;

/// <summary>The options of one program, in the notation of <see cref="ReadOnlyCommandSyntax"/>. Any other option could touch other files.</summary>
/// <param name="common">The options that diffs, undo and matches all support.</param>
/// <param name="trees">The options that make the program change whole directories, for which there is no diff.</param>
/// <param name="undoOnly">The options with which a host cannot list the matches.</param>
/// <param name="matchesOnly">The options with which a call cannot be undone.</param>
internal sealed class OptionTable(string common = "", string trees = "", string undoOnly = "", string matchesOnly = "")
{
    private readonly ReadOnlyCommandSyntax _fileSyntax = new($"{common} {undoOnly}");
    private readonly ReadOnlyCommandSyntax _treeSyntax = new($"{common} {undoOnly} {trees}");
    private readonly ReadOnlyCommandSyntax _matchSyntax = new($"{common} {matchesOnly} {trees}");

    /// <summary>Whether any call of the program can be undone.</summary>
    public bool HasOperations { get; } = common.Length + undoOnly.Length > 0;

    /// <summary>Returns null for an unsupported option.</summary>
    public ProgramArguments? ParseForOperations(ImmutableArray<HostWord> words, OperationScope scope, out string unsupported)
    {
        var syntax = scope.ReadsTrees ? _treeSyntax : _fileSyntax;
        return Parse(syntax, words, word => word.Value, out unsupported);
    }

    /// <summary>Returns null for an unsupported option.</summary>
    public ProgramArguments? ParseForMatches(ImmutableArray<HostWord> words) =>
        Parse(_matchSyntax, words, word => new(word.Start, Dynamic: word.Literal is null), out _);

    private static ProgramArguments? Parse(
        ReadOnlyCommandSyntax syntax, ImmutableArray<HostWord> words, Func<HostWord, ShellWord> toShellWord, out string unsupported)
    {
        // The parser returns copies, so each carries its position.
        var numbered = words.Select((word, index) => toShellWord(word) with { Dependencies = index.ToString(CultureInfo.InvariantCulture) }).ToList();
        var result = syntax.MatchArguments(numbered, out var parsed);
        unsupported = parsed.LastExaminedWord.Text;
        if (result != ReadOnlyMatchResult.ReadOnly)
            return null;
        return new([.. parsed.Options.Select(option => (option.Name, ToHostWord(option.Value)))], [.. parsed.Operands.Select(ToHostWord)]);

        HostWord ToHostWord(ShellWord word)
        {
            if (word.Dependencies is null)
                return HostWord.FromText("");
            var index = int.Parse(word.Dependencies, CultureInfo.InvariantCulture);
            var isAttachedValue = word.Text != numbered[index].Text;
            return isAttachedValue ? HostWord.FromText(word.Text) with { Value = word } : words[index];
        }
    }
}

/// <param name="Options">The options as typed, with their values. Short options have no dash.</param>
internal sealed record ProgramArguments(ImmutableArray<(string Name, HostWord Value)> Options, ImmutableArray<HostWord> Operands)
{
    public bool IsRecursive => Has("r", "R", "--recursive");

    /// <inheritdoc cref="Operations.HostOperation.Switches"/>
    public string Switches => string.Concat(Options.Select(option => ToLetter(option.Name)).Distinct());

    public bool Has(params string[] names) => Options.Any(option => names.Contains(option.Name));

    public List<HostWord> GetValues(params string[] names) =>
        [.. Options.Where(option => names.Contains(option.Name)).Select(option => option.Value)];

    /// <summary>Returns the last value, which is the one that counts.</summary>
    public HostWord? FindValue(params string[] names) => GetValues(names).LastOrDefault();

    private static char ToLetter(string option) => option switch
    {
        "--follow-symlinks" => 'L',
        "--recursive" => 'R',
        _ => option.TrimStart('-')[0],
    };
}

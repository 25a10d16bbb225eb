namespace Cavra.Actors.CommandAnalysis;

/// <summary>Collects the literal text and the expansions of the word that is being read.</summary>
internal sealed class ShellWordBuilder
{
    private int _knownLength = int.MaxValue;
    private bool _hasPattern;
    private bool _splits;
    private StringBuilder? _uses;
    private List<ShellExpansion>? _expansions;

    public StringBuilder Text { get; } = new();

    /// <summary>Records that the shell may replace the literal text, as it does with a file name pattern.</summary>
    /// <param name="offset">The length of the text that the shell leaves as it is.</param>
    public void MarkPattern(bool splits, int offset = 0)
    {
        _knownLength = Math.Min(_knownLength, offset);
        _hasPattern = true;
        _splits |= splits;
    }

    /// <summary>Records an expansion at the end of the text so far.</summary>
    public void AddExpansion(ShellExpansion expansion, bool splits, string? uses = null)
    {
        _knownLength = Math.Min(_knownLength, Text.Length);
        (_expansions ??= []).Add(expansion with { Offset = Text.Length });
        _splits |= splits;
        if (!string.IsNullOrWhiteSpace(uses))
            (_uses ??= new StringBuilder()).Append(uses).Append(' ');
    }

    public ShellWord Build(int start, int length) => new(Text.ToString(), _hasPattern || _expansions is not null, _splits, _uses?.ToString())
    {
        Source = new(start, length) { Expansions = (IReadOnlyList<ShellExpansion>?)_expansions ?? [], HasPattern = _hasPattern },
        IsPattern = _hasPattern && _expansions is null,
        KnownStart = _knownLength > Text.Length ? null : Text.ToString(0, _knownLength),
    };
}

namespace Cavra.Actors.CommandAnalysis;

/// <summary>Recognizes a word that bash may expand into several: an unquoted <c>{</c>, then <c>,</c> or <c>..</c>, then <c>}</c>.</summary>
internal struct BraceExpansionDetector
{
    private bool _isOpen;
    private bool _hasSeparator;
    private char _previous;

    public bool IsFound { get; private set; }

    /// <summary>Returns whether the text has a brace expansion if its quotes are ignored.</summary>
    public static bool IsFoundIn(ReadOnlySpan<char> text)
    {
        var detector = default(BraceExpansionDetector);
        detector.AddUnquoted(text);
        return detector.IsFound;
    }

    /// <summary>Adds the next part of the word that is outside of quotes and expansions.</summary>
    public void AddUnquoted(ReadOnlySpan<char> text)
    {
        foreach (var c in text)
        {
            IsFound |= _hasSeparator && c == '}';
            _hasSeparator |= _isOpen && (c == ',' || (c == '.' && _previous == '.'));
            _isOpen |= c == '{';
            _previous = c;
        }
    }
}

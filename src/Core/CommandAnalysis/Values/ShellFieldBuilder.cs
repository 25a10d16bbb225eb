namespace Cavra.Actors.CommandAnalysis.Values;

/// <summary>Joins the parts of one word and splits them into arguments, marked as they would be if they were written out.</summary>
internal sealed class ShellFieldBuilder(ShellWord word)
{
    private readonly List<ShellWord> _fields = [];
    private readonly StringBuilder _text = new();
    private bool _isStarted;
    private string? _knownStart;
    private bool _splits;
    private bool _hasUnknownPart;

    public void AppendLiteral(string text)
    {
        foreach (var c in text)
        {
            if (word.Source!.HasPattern && c is '*' or '?' or '[' or '{')
                MarkDynamic(splits: c == '{' || _text.Length == 0);
            Append(c);
        }
    }

    /// <param name="separators">The characters at which the elements are split, or null if the expansion is quoted.</param>
    public void AppendElements(string[] elements, string? separators)
    {
        foreach (var (index, element) in elements.Index())
        {
            if (index > 0)
                EndField();
            _isStarted |= separators is null;
            foreach (var c in element)
                AppendExpanded(c, separators);
        }
    }

    public List<ShellWord> Build()
    {
        EndField();
        return _fields;
    }

    private void AppendExpanded(char c, string? separators)
    {
        if (c == ShellValueResolver.UnknownPart)
        {
            _hasUnknownPart = true;
            MarkDynamic(splits: separators is not null);
        }
        else if (separators?.Contains(c, StringComparison.Ordinal) == true)
        {
            EndField();
        }
        else
        {
            if (separators is not null && c is '*' or '?')
                MarkDynamic(splits: _text.Length == 0);
            Append(c);
        }
    }

    private void Append(char c)
    {
        _text.Append(c);
        _isStarted = true;
    }

    private void MarkDynamic(bool splits)
    {
        _isStarted = true;
        _knownStart ??= _text.ToString();
        _splits |= splits;
    }

    private void EndField()
    {
        var isDynamic = _knownStart is not null;
        var built = new ShellWord(_text.ToString(), isDynamic, _splits, isDynamic ? word.Dependencies : null);
        if (_isStarted)
            _fields.Add(built with { KnownStart = _knownStart, IsPattern = isDynamic && !_hasUnknownPart });
        _text.Clear();
        _knownStart = null;
        _isStarted = _splits = _hasUnknownPart = false;
    }
}

namespace Cavra.Actors.CommandAnalysis;

/// <summary>Collects replacements by their positions in the original text. One that overlaps an earlier one is ignored.</summary>
public sealed class TextEdits(string text)
{
    private readonly List<(int Start, int End, string Text)> _edits = [];

    public void Replace(int start, int end, string replacement)
    {
        if (!_edits.Exists(edit => edit.Start < end && start < edit.End))
            _edits.Add((start, end, replacement));
    }

    public void Replace(TypedWord word, string replacement) => Replace(word.Start, word.End, replacement);

    /// <summary>Also removes the space before the range.</summary>
    public void Remove(int start, int end) => Replace(start > 0 && text[start - 1] == ' ' ? start - 1 : start, end, "");

    public string Apply() => _edits.OrderByDescending(edit => edit.Start)
        .Aggregate(text, (result, edit) => string.Concat(result.AsSpan(0, edit.Start), edit.Text, result.AsSpan(edit.End)));
}

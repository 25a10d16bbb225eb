namespace Cavra.Actors.WorkerAgent.Execution;

/// <summary>Keeps the last <paramref name="limit"/> characters of a text.</summary>
internal sealed class TextTailBuffer(int limit)
{
    private readonly StringBuilder _text = new();

    internal void Append(string text)
    {
        if (text.Length >= limit)
            _text.Clear().Append(text, text.Length - limit, limit);
        else
            _text.Append(text);
        // Let the buffer grow to twice the limit, so that text is shifted occasionally instead of on every write.
        if (_text.Length > 2 * limit)
            _text.Remove(0, _text.Length - limit);
    }

    /// <summary>Returns the last characters of the text, without splitting a surrogate pair.</summary>
    internal string ReadTail(int maxChars)
    {
        var start = Math.Max(0, _text.Length - Math.Min(maxChars, limit));
        if (start < _text.Length && char.IsLowSurrogate(_text[start]))
            start++;
        return _text.ToString(start, _text.Length - start);
    }
}

namespace Cavra.Actors.Runbooks.Reading;

/// <summary>Maps byte offsets to lines and columns. Columns are counted in bytes, which equal characters only for ASCII.</summary>
internal sealed class SourceLineMap
{
    private readonly List<int> _lineStarts = [0];

    public SourceLineMap(ReadOnlySpan<byte> bytes)
    {
        for (var i = 0; i < bytes.Length; i++)
        {
            if (bytes[i] == (byte)'\n')
                _lineStarts.Add(i + 1);
        }
    }

    public SourcePosition GetPosition(long offset)
    {
        var index = _lineStarts.BinarySearch((int)offset);
        var line = index >= 0 ? index : ~index - 1;
        return new SourcePosition(line + 1, (int)offset - _lineStarts[line] + 1);
    }
}

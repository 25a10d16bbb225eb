namespace Cavra.Actors.Evidence.Verification;

/// <summary>Reads text line by line with a maximum line length, so that one line cannot exhaust memory.</summary>
public static class BoundedLineReader
{
    /// <summary>Returns the lines, with null in place of each line that exceeds the limit.</summary>
    public static IEnumerable<string?> ReadLines(TextReader reader, int maxLength)
    {
        var line = new StringBuilder();
        var buffer = new char[64 << 10];
        int read;
        while ((read = reader.Read(buffer)) > 0)
        {
            var lineStart = 0;
            for (var index = 0; index < read; index++)
            {
                if (buffer[index] != '\n') continue;
                line.Append(buffer, lineStart, index - lineStart);
                yield return line.Length <= maxLength ? line.ToString() : null;
                line.Clear();
                lineStart = index + 1;
            }

            if (line.Length <= maxLength) line.Append(buffer, lineStart, read - lineStart);
        }

        if (line.Length > 0) yield return line.Length <= maxLength ? line.ToString() : null;
    }
}

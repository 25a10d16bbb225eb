namespace Cavra.Actors.Evidence.Verification;

/// <summary>Reads text line by line with a maximum line length, so that one line cannot exhaust memory.</summary>
public static class BoundedLines
{
    /// <summary>Returns the lines, with null in place of each line that exceeds the limit.</summary>
    public static IEnumerable<string?> Of(TextReader reader, int limit)
    {
        var line = new StringBuilder();
        var buffer = new char[64 << 10];
        int read;
        while ((read = reader.Read(buffer)) > 0)
        {
            var from = 0;
            for (var at = 0; at < read; at++)
            {
                if (buffer[at] != '\n') continue;
                line.Append(buffer, from, at - from);
                yield return line.Length <= limit ? line.ToString() : null;
                line.Clear();
                from = at + 1;
            }

            if (line.Length <= limit) line.Append(buffer, from, read - from);
        }

        if (line.Length > 0) yield return line.Length <= limit ? line.ToString() : null;
    }
}

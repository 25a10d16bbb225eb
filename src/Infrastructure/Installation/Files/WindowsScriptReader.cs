namespace Cavra.Actors.Installation.Files;

/// <summary>Recognizes scripts on Windows, where files have no executable bit and Git checks them out with CRLF line endings.</summary>
internal static class WindowsScriptReader
{
    /// <summary>Returns the content of a file that starts with <c>#!</c> as Linux can run it, or null for any other file.</summary>
    internal static byte[]? ReadScript(FileInfo file)
    {
        using (var stream = file.OpenRead())
        {
            if (stream.ReadByte() != '#' || stream.ReadByte() != '!') return null;
        }

        // Latin-1 maps each byte to one character, so nothing else changes. A script whose first line ends in LF may contain binary data.
        var text = File.ReadAllText(file.FullName, Encoding.Latin1);
        var hasCrlf = text.IndexOf('\n', StringComparison.Ordinal) is > 0 and var end && text[end - 1] == '\r';
        return Encoding.Latin1.GetBytes(hasCrlf ? text.Replace("\r\n", "\n", StringComparison.Ordinal) : text);
    }
}

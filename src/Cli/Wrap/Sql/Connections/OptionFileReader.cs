namespace Cavra.Actors.Cli.Wrap.Sql.Connections;

/// <summary>Reads the groups of <c>my.cnf</c> and <c>pg_service.conf</c>. Like the clients, it skips a file that it cannot open.</summary>
internal static class OptionFileReader
{
    private const int MaxLength = 64 * 1024;
    private const int MaxDepth = 10;

    /// <summary>Returns the options of the groups, in the file's order.</summary>
    internal static List<ClientOption> Read(string path, string[] groups, int depth = 0)
    {
        var options = new List<ClientOption>();
        var isSelected = false;
        foreach (var line in ReadText(path).Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            if (line[0] == '!' && depth < MaxDepth)
                options.AddRange(ListIncludedFiles(line).SelectMany(file => Read(file, groups, depth + 1)));
            else if (line[0] == '[')
                isSelected = groups.Contains(line[1..].Split(']')[0].Trim(), StringComparer.OrdinalIgnoreCase);
            else if (isSelected && line[0] is not ('#' or ';' or '!'))
                options.Add(ReadOption(line));
        }

        return options;
    }

    private static ClientOption ReadOption(string line)
    {
        var parts = line.Split('=', 2, StringSplitOptions.TrimEntries);
        var name = parts[0].Split('#')[0].TrimEnd().Replace('_', '-');
        if (parts is not [_, var value])
            return new(name, null);
        return new(name, value is ['"' or '\'', ..] ? value[1..].Split(value[0])[0] : value.Split('#')[0].TrimEnd());
    }

    private static IEnumerable<string> ListIncludedFiles(string line) => line.Split([' ', '\t'], 2, StringSplitOptions.TrimEntries) switch
    {
        ["!include", var file] => [file],
        ["!includedir", var folder] when Directory.Exists(folder) =>
            Directory.EnumerateFiles(folder, "*.cnf", new EnumerationOptions { IgnoreInaccessible = true }).Order(StringComparer.Ordinal),
        _ => [],
    };

    private static string ReadText(string path)
    {
        if (!File.Exists(path))
            return "";
        try
        {
            using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
            var buffer = new byte[MaxLength];
            var length = file.ReadAtLeast(buffer, MaxLength, throwOnEndOfStream: false);
            if (length == MaxLength)
                throw new CliFailureException($"{path} is too large for an option file, so nothing was sent.");
            if (!file.CanSeek && OperatingSystem.IsLinux() && path.StartsWith("/dev/fd/", StringComparison.Ordinal))
                Refill(path, buffer.AsSpan(0, length));
            return Encoding.UTF8.GetString(buffer, 0, length);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }

    /// <summary>A process substitution can be read only once, and the real program may still need it.</summary>
    private static void Refill(string path, ReadOnlySpan<byte> content)
    {
        using var pipe = new FileStream(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
        pipe.Write(content);
    }
}

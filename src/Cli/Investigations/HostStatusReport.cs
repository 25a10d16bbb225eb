using Cavra.Actors.Cli.Copying;

namespace Cavra.Actors.Cli.Investigations;

/// <summary>The output of <see cref="SaveObstacleFinder.CreateCommand"/> on one host. It omits what the login user cannot see.</summary>
internal sealed class HostStatusReport(string output)
{
    private readonly List<string[]> _lines = [.. output.Split('\n').Select(line => line.Split(' ', 3)).Where(fields => fields.Length == 3)];

    internal bool IsRootLogin => output.StartsWith("0\n", StringComparison.Ordinal);

    /// <summary>Returns what the path leads to.</summary>
    internal PathEntry? FindFile(string path) => FindEntry("file", path);

    /// <summary>Returns the path itself, which can be a link.</summary>
    internal PathEntry? FindName(string path) => FindEntry("name", path);

    internal double? FindFreeBytes(string path) => FindValues("free", path) is [var blocks, var size] ? (double)Parse(blocks) * Parse(size) : null;

    internal bool HasUnitProperty(string unit, string property) =>
        _lines.Exists(line => line[0] == "unit" && line[1] == unit && line[2].Split(' ').Contains(property));

    private static long Parse(string text, NumberStyles style = NumberStyles.None) =>
        long.TryParse(text, style, CultureInfo.InvariantCulture, out var number) ? number : 0;

    private PathEntry? FindEntry(string tag, string path) => FindValues(tag, path) is [var mode, var owner, var size, var device]
        ? new(path, "", (int)Parse(mode, NumberStyles.HexNumber), Parse(owner), Parse(size)) { Device = Parse(device) }
        : null;

    private string[]? FindValues(string tag, string path) => _lines.Find(line => line[0] == tag && line[2] == path)?[1].Split(',');
}

using Cavra.Actors.Cli.Login;
using Cavra.Actors.Operations;

namespace Cavra.Actors.Cli.Connection;

/// <summary>Remembers the servers that have this CLI's data format. If the file is lost or unusable, a change costs one more request.</summary>
internal sealed class CheckedServerCache(CliContext context, Uri server)
{
    private const int MaxServers = 50;

    private readonly string _entry = string.Create(CultureInfo.InvariantCulture, $"{ServerUrlParser.Format(server)} {FormatLevel.Newest}");

    private string? FilePath =>
        context.GetVariable("XDG_CACHE_HOME") is { } cache && Path.IsPathRooted(cache) ? Path.Combine(cache, "cavra", "servers")
        : context.GetVariable("LOCALAPPDATA") is { } data ? Path.Combine(data, "cavra", "servers")
        : context.GetVariable("HOME") is { } home && Directory.Exists(home) ? Path.Combine(home, ".cache", "cavra", "servers")
        : null;

    internal bool HasServer() => Read().Contains(_entry, StringComparer.Ordinal);

    internal void AddServer() => Write([.. Read().TakeLast(MaxServers - 1), _entry]);

    internal void RemoveServer()
    {
        if (HasServer()) Write(Array.FindAll(Read(), entry => entry != _entry));
    }

    private string[] Read()
    {
        try
        {
            return FilePath is { } path && File.Exists(path) ? File.ReadAllLines(path) : [];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    private void Write(string[] entries)
    {
        if (FilePath is not { } path) return;
        try
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllLines(path, entries);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The next command asks the server again.
        }
    }
}

using Cavra.Actors.Operations;
using Cavra.Actors.Silo.Settings;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.Lifetime;

/// <summary>
/// Tracks the cluster's format level. Polls the database until the level is the newest that this release supports, then serves the level
/// from memory.
/// </summary>
internal sealed partial class ClusterFormat(SiloStorage storage, SiloSettings settings, TimeProvider time, ILogger<ClusterFormat> log)
    : StoredDirectory(time, log), IClusterFormat
{
    private readonly ILogger _log = log;
    private volatile int _level;

    public int Level => _level;

    public Task<ImmutableArray<FormatMember>> Members(CancellationToken cancellationToken) => storage.Storage.FormatLevels.Members(cancellationToken);

    protected override async Task<bool> Read(CancellationToken cancellationToken)
    {
        if (_level >= FormatLevel.Newest) return false;
        var stored = await storage.Storage.FormatLevels.Read(cancellationToken);
        var isAlone = !settings.Cluster.IsShared;
        // A single server ignores other server members: the connections of the server that it replaces may still be closing.
        var members = (await Members(cancellationToken)).Where(m => !isAlone || m.Kind != "host").ToList();
        var known = stored == 0 ? FormatLevel.Newest : members.Select(m => m.Format).Append(FormatLevel.Newest).Min();
        // Servers that lost their connections when the database stopped will reconnect soon, so wait for them before raising the level.
        var settled = isAlone ? TimeSpan.Zero : settings.Cluster.DeadAfter * 3;
        if (known > stored) stored = await storage.Storage.FormatLevels.Rise(known, settled, cancellationToken);
        if (stored == _level) return false;
        _level = stored;
        LogFormat(stored, FormatLevel.Newest, string.Join(", ", members.Where(m => m.Format < FormatLevel.Newest).Select(m => m.Name)));
        return true;
    }

    [LoggerMessage(2551, LogLevel.Information,
        "The cluster is using data format level {Level} (latest: {Newest}). Members on an earlier release: {Older}")]
    private partial void LogFormat(int level, int newest, string older);
}

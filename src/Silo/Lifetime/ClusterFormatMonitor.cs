using Cavra.Actors.Operations;
using Cavra.Actors.Silo.Settings;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.Lifetime;

/// <summary>
/// Tracks the cluster's format level. Polls the database until the level is the newest that this release supports, then serves the level
/// from memory.
/// </summary>
internal sealed partial class ClusterFormatMonitor(SiloStorage storage, SiloSettings settings, TimeProvider time, ILogger<ClusterFormatMonitor> log)
    : DatabaseCacheService(time, log), IClusterFormat
{
    private readonly ILogger _log = log;
    private volatile int _level;

    public int Level => _level;

    public Task<ImmutableArray<FormatMember>> GetMembersAsync(CancellationToken cancellationToken) =>
        storage.Storage.FormatLevels.ListMembersAsync(cancellationToken);

    protected override async Task<bool> ReloadCacheAsync(CancellationToken cancellationToken)
    {
        if (_level >= FormatLevel.Newest) return false;
        var storedLevel = await storage.Storage.FormatLevels.ReadLevelAsync(cancellationToken);
        var isSingleServer = !settings.Cluster.IsShared;
        // A single server ignores other server members: the connections of the server that it replaces may still be closing.
        var members = (await GetMembersAsync(cancellationToken)).Where(m => !isSingleServer || m.Kind != "host").ToList();
        var supportedLevel = storedLevel == 0 ? FormatLevel.Newest : members.Select(m => m.Format).Append(FormatLevel.Newest).Min();
        // Servers that lost their connections when the database stopped will reconnect soon, so wait for them before raising the level.
        var settleDelay = isSingleServer ? TimeSpan.Zero : settings.Cluster.DeadSiloTimeout * 3;
        if (supportedLevel > storedLevel)
            storedLevel = await storage.Storage.FormatLevels.RaiseLevelAsync(supportedLevel, settleDelay, cancellationToken);
        if (storedLevel == _level) return false;
        _level = storedLevel;
        LogFormatLevel(storedLevel, FormatLevel.Newest, string.Join(", ", members.Where(m => m.Format < FormatLevel.Newest).Select(m => m.Name)));
        return true;
    }

    [LoggerMessage(2551, LogLevel.Information,
        "The cluster is using data format level {Level} (latest: {Newest}). Members on an earlier release: {Older}")]
    private partial void LogFormatLevel(int level, int newest, string older);
}

using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>
/// Lists a playbook's fetched files with the step when a host's result cannot hold them: those of an earlier attempt, and those of the
/// rollback. The playbook may have deleted the originals, so they cannot be fetched again.
/// </summary>
internal static class FetchedFileFold
{
    /// <summary>Returns the step's artifacts, plus those of the hosts whose results a retry discards.</summary>
    public static ImmutableArray<KeptFile> KeepForRetry(PlannedStep step, StepProgress progress)
    {
        if (!StepConnectorRegistry.GetForStep(step).HandlesMultipleHosts)
            return progress.KeptFiles;
        var remaining = StepHostFold.ResetHostsForRetry(step, progress);
        return AddFiles(progress, $"attempt-{progress.Attempt}", progress.Hosts.Values.Where(host => !remaining.ContainsKey(host.Host)));
    }

    /// <summary>Returns the step's artifacts, plus those that its rollback reported.</summary>
    public static ImmutableArray<KeptFile> AddRollbackFiles(StepProgress progress, IEnumerable<HostProgress> reported) =>
        AddFiles(progress, "rollback", reported);

    private static ImmutableArray<KeptFile> AddFiles(StepProgress progress, string folder, IEnumerable<HostProgress> hosts)
    {
        var added = hosts.Where(host => !host.KeptFiles.IsDefault)
            .SelectMany(host => host.KeptFiles.Select(file => file with { Name = CreateName(folder, host.Host, file) })).ToList();
        return added.Count == 0 ? progress.KeptFiles : [.. progress.KeptFiles.Where(file => !added.Exists(a => a.Name == file.Name)), .. added];
    }

    private static string CreateName(string folder, string host, KeptFile file) =>
        $"{folder}/{host}/{file.Name}" is { Length: <= KeptFile.MaxNameLength } name ? name : $"{folder}/{file.Sha256}";
}

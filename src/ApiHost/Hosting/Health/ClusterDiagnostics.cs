using Cavra.Actors.Installation.Diagnostics;
using Cavra.Actors.Operations;

namespace Cavra.Actors.ApiHost.Hosting.Health;

/// <summary>Compares the servers of a cluster. Its findings are warnings, because the cluster still works.</summary>
internal static class ClusterDiagnostics
{
    public static IEnumerable<DiagnosticCheck> RunChecks(ImmutableArray<KnownServer> servers)
    {
        var problems = servers.Where(server => server.IsMissing).Select(DescribeMissing)
            .Concat(servers.Where(server => !server.IsMissing).GroupBy(server => server.Role, StringComparer.Ordinal).SelectMany(CompareSettings));
        return servers.IsEmpty ? [] : problems.DefaultIfEmpty(DiagnosticCheck.ForSuccess("servers", "all report, with the same shared settings"));
    }

    private static DiagnosticCheck DescribeMissing(KnownServer server)
    {
        var detail = FormattableString.Invariant($"has not reported from {server.Address} for {(long)server.Silence.TotalMinutes} min");
        var fix = server.IsPermanent
            ? $"sudo cavra setup --remove-server {server.Address}  # if it is gone for good; otherwise start it"
            : "cavra cluster status  # start it, or ignore this: a replaced container is forgotten after a day";
        return new("servers", DiagnosticStatus.Warning, detail, fix) { Subject = server.Name };
    }

    private static IEnumerable<DiagnosticCheck> CompareSettings(IEnumerable<KnownServer> servers) =>
        from name in servers.SelectMany(server => server.Settings.Keys).Distinct(StringComparer.Ordinal)
        let groups = servers.GroupBy(server => server.Settings.GetValueOrDefault(name), server => server.Name, StringComparer.Ordinal).ToList()
        where groups.Count > 1
        let sides = string.Join(" and ", groups.Select(names => string.Join(", ", names)))
        let fix = ServiceCommands.ForThisServer().Restart + "  # on each server, after giving it the same value"
        select new DiagnosticCheck("shared_settings", DiagnosticStatus.Warning, $"differs between {sides}", fix) { Subject = name };
}

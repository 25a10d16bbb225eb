using Cavra.Actors.Importers.Inventories;
using Cavra.Actors.Runbooks.Hosts;

namespace Cavra.Actors.Importers.Tests.Inventories;

/// <summary>Parses small host files and formats each host as one line, so that test expectations are easy to read.</summary>
internal static class HostFileTestHelper
{
    public static HostFile ReadFile(string text, HostFileFormat? format = null) => HostFileReader.Read(Encoding.UTF8.GetBytes(text), format);

    public static string[] FormatHosts(string text, HostFileFormat? format = null) => FormatHosts(ReadFile(text, format));

    public static string[] FormatHosts(HostFile file)
    {
        file.Problems.ShouldBeEmpty();
        return [.. file.Hosts.OrderBy(h => h.Name, NaturalStringComparer.Instance).Select(FormatHost)];
    }

    private static string FormatHost(ListedHost host)
    {
        var jump = host.JumpHost is null ? "" : $" via '{host.JumpHost}'";
        var labels = string.Concat(host.Labels.Select(l => $" {l.Key}={l.Value}"));
        var environment = host.Environment is { } known ? $" {known}" : "";
        return $"{host.Name} {host.User ?? "?"}@{host.Address ?? "-"}:{host.Port?.ToString() ?? "-"}{jump}{environment}{labels}";
    }
}

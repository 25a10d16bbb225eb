using System.Text.Json.Nodes;
using Cavra.Actors.Silo.Settings;
using Microsoft.Extensions.Configuration;

namespace Cavra.Actors.Deploy;

/// <summary>
/// Servers started from the deployment files use the database for cluster membership. An installation that is configured for Redis must
/// keep using Redis with newer files, or a rolling upgrade would split it into two clusters.
/// </summary>
public class MembershipTests
{
    [Theory]
    [InlineData(null, MembershipStoreKind.Postgres)]
    [InlineData("redis:6379,password=x", MembershipStoreKind.Redis)]
    public void HostOfTheManifests_FindsOthers(string? redis, MembershipStoreKind expected)
    {
        var all = DeployFiles.Read("kubernetes/base/kustomization.yaml").Single().Each("configMapGenerator/0/literals")
            .Select(l => l.ToString().Split('=', 2)).ToDictionary(p => p[0], p => p[1]);
        foreach (var (file, role) in new[] { ("silos.yaml", ClusterRole.Silo), ("api.yaml", ClusterRole.Client) })
        {
            var container = DeployFiles.Read("kubernetes/base/" + file)[0].Get("spec/template/spec/containers/0");
            var own = container.Each("env").Where(e => e.Text("value").Length > 0).Select(e => KeyValuePair.Create(e.Text("name"), e.Text("value")));

            var settings = Read(all.Concat(own), redis);

            (settings.Membership, settings.Role).ShouldBe((expected, role));
        }
    }

    [Theory]
    [InlineData("silo-1", ClusterRole.Silo)]
    [InlineData("api-2", ClusterRole.Client)]
    public void HostOfTheComposeFile_FindsOthersInTheDatabase(string service, ClusterRole role)
    {
        var environment = (JsonObject)DeployFiles.Read("compose.yaml").Single().Get($"services/{service}/environment")!;

        var settings = Read(environment.Select(e => KeyValuePair.Create(e.Key, e.Value!.ToString())), redis: null);

        (settings.Membership, settings.Role).ShouldBe((MembershipStoreKind.Postgres, role));
    }

    /// <summary>Two standalone servers on one database are refused. They do not form a cluster automatically.</summary>
    [Theory]
    [InlineData(null)]
    [InlineData("redis:6379")]
    public void HostThatIsToldNothing_IsAlone(string? redis) => Read([], redis).Membership.ShouldBe(MembershipStoreKind.None);

    private static ClusterSettings Read(IEnumerable<KeyValuePair<string, string>> variables, string? redis) => ClusterSettings.FromConfiguration(
        new ConfigurationBuilder()
            .AddInMemoryCollection(variables.Select(v => KeyValuePair.Create(v.Key["CAVRA_".Length..].Replace("__", ":", StringComparison.Ordinal), Value(v))))
            .AddInMemoryCollection([new("DATABASE", "Host=db"), new("CLUSTER:REDIS", redis)])
            .Build());

    // The certificate files must exist, so TLS paths are replaced with /dev/null.
    private static string? Value(KeyValuePair<string, string> variable) =>
        variable.Key.Contains("_TLS__", StringComparison.Ordinal) ? "/dev/null" : variable.Value;
}

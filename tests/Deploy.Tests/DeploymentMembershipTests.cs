using System.Text.Json.Nodes;
using Cavra.Actors.Silo.Settings;
using Microsoft.Extensions.Configuration;

namespace Cavra.Actors.Deploy;

/// <summary>
/// Servers started from the deployment files use the database for cluster membership. An installation that is configured for Redis must
/// keep using Redis with newer files, or a rolling upgrade would split it into two clusters.
/// </summary>
public class DeploymentMembershipTests
{
    [Theory]
    [InlineData(null, MembershipStoreKind.Postgres)]
    [InlineData("redis:6379,password=x", MembershipStoreKind.Redis)]
    public void Membership_KubernetesManifests_UsesPostgresUnlessRedisIsSet(string? redis, MembershipStoreKind expected)
    {
        var sharedVariables = DeployFiles.ReadYaml("kubernetes/base/kustomization.yaml").Single().GetItems("configMapGenerator/0/literals")
            .Select(l => l.ToString().Split('=', 2)).ToDictionary(p => p[0], p => p[1]);
        foreach (var (file, role) in new[] { ("silos.yaml", ClusterRole.Silo), ("api.yaml", ClusterRole.Client) })
        {
            var container = DeployFiles.ReadYaml("kubernetes/base/" + file)[0].GetNode("spec/template/spec/containers/0");
            var podVariables = container.GetItems("env").Where(e => e.GetText("value").Length > 0).Select(e => KeyValuePair.Create(e.GetText("name"), e.GetText("value")));

            var settings = ReadClusterSettings(sharedVariables.Concat(podVariables), redis);

            (settings.Membership, settings.Role).ShouldBe((expected, role));
        }
    }

    [Theory]
    [InlineData("silo-1", ClusterRole.Silo)]
    [InlineData("api-2", ClusterRole.Client)]
    public void Membership_ComposeFile_UsesPostgres(string service, ClusterRole role)
    {
        var environment = (JsonObject)DeployFiles.ReadYaml("compose.yaml").Single().GetNode($"services/{service}/environment")!;

        var settings = ReadClusterSettings(environment.Select(e => KeyValuePair.Create(e.Key, e.Value!.ToString())), redis: null);

        (settings.Membership, settings.Role).ShouldBe((MembershipStoreKind.Postgres, role));
    }

    /// <summary>Two standalone servers on one database are refused. They do not form a cluster automatically.</summary>
    [Theory]
    [InlineData(null)]
    [InlineData("redis:6379")]
    public void Membership_NotConfigured_IsNone(string? redis) => ReadClusterSettings([], redis).Membership.ShouldBe(MembershipStoreKind.None);

    private static ClusterSettings ReadClusterSettings(IEnumerable<KeyValuePair<string, string>> variables, string? redis) =>
        ClusterSettings.FromConfiguration(
        new ConfigurationBuilder()
            .AddInMemoryCollection(variables.Select(v => KeyValuePair.Create(v.Key["CAVRA_".Length..].Replace("__", ":", StringComparison.Ordinal), ReplaceTlsPath(v))))
            .AddInMemoryCollection([new("DATABASE", "Host=db"), new("CLUSTER:REDIS", redis)])
            .Build());

    // The certificate files must exist, so TLS paths are replaced with /dev/null.
    private static string? ReplaceTlsPath(KeyValuePair<string, string> variable) =>
        variable.Key.Contains("_TLS__", StringComparison.Ordinal) ? "/dev/null" : variable.Value;
}

using System.Text.Json.Nodes;
using Cavra.Actors.Credentials.Vault;

namespace Cavra.Actors.Deploy;

/// <summary>
/// Parses the workers' Vault settings from the deployment files with the production code. A missing setting would stop the worker at
/// startup.
/// </summary>
public class VaultSettingsTests
{
    [Theory]
    [InlineData("production")]
    [InlineData("staging")]
    public void Overlay_Worker_StartsWithItsVaultSettings(string overlay)
    {
        var pod = Worker(overlay).Get("spec/template/spec")!;
        var settings = pod.Each("containers/0/env").ToDictionary(e => e.Text("name"), e => (string?)e.Text("value"));

        var options = VaultOptions.FromSettings(name => settings.GetValueOrDefault("CAVRA_VAULT__" + name));

        (options is not null).ShouldBe(overlay == "production");
        if (options is not null) pod.Each("containers/0/volumeMounts").ShouldContain(
            m => options.SecretFile.StartsWith(m.Text("mountPath") + "/", StringComparison.Ordinal));
        pod.Each("containers/0/volumeMounts").Select(m => m.Text("name")).ShouldBeSubsetOf(
            pod.Each("volumes").Select(v => v.Text("name")).Append("data"));
    }

    [Fact]
    public void Compose_Worker_StartsWithItsVaultSettings_AndMeetsVaultWhereItListens()
    {
        var compose = DeployFiles.Read("compose.yaml").Single();
        var worker = compose.Get("services/worker-1")!;

        var options = VaultOptions.FromSettings(name => worker.Text("environment/CAVRA_VAULT__" + name) is { Length: > 0 } value ? value : null);

        options!.Addresses.Single().ShouldBe(new Uri("https://vault:8200"));
        foreach (var file in new[] { options.CaFile!, options.SecretFile })
        {
            worker.Each("secrets").Select(s => "/run/secrets/" + s).ShouldContain(file);
            compose.Each("services/vault/secrets").Select(s => "/run/secrets/" + s).ShouldContain(file);
        }

        File.ReadAllText(DeployFiles.At("compose/vault.hcl")).ShouldContain("\"0.0.0.0:8200\"");
        File.ReadAllText(DeployFiles.At("compose/vault-start")).ShouldContain($"role_id={options.Role}\n");
    }

    private static JsonNode Worker(string overlay)
    {
        var worker = DeployFiles.Read("kubernetes/base/workers.yaml").Single(o => o.Text("kind") == "StatefulSet");
        var patches = DeployFiles.Read($"kubernetes/overlays/{overlay}/kustomization.yaml").Single().Each("patches");
        foreach (var operation in patches.Where(p => p.Text("target/name") == "cavra-worker").SelectMany(
            p => DeployFiles.Parse(p.Text("patch")).Single().Each("")))
        {
            var path = operation.Text("path");
            var (parent, last) = (worker.Get(path[..path.LastIndexOf('/')])!, path[(path.LastIndexOf('/') + 1)..]);
            if (last == "-") parent.AsArray().Add(operation.Get("value")!.DeepClone());
            else if (parent is JsonArray items) items[int.Parse(last, System.Globalization.CultureInfo.InvariantCulture)] = operation.Get(
                "value")!.DeepClone();
            else parent[last] = operation.Get("value")!.DeepClone();
        }

        return worker;
    }
}

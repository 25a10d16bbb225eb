using System.Text.Json.Nodes;
using Cavra.Actors.Credentials.Vault;

namespace Cavra.Actors.Deploy;

/// <summary>
/// Parses the workers' Vault settings from the deployment files with the production code. A missing setting would stop the worker at
/// startup.
/// </summary>
public class DeploymentVaultSettingsTests
{
    [Theory]
    [InlineData("production")]
    [InlineData("staging")]
    public void KubernetesOverlay_WorkerVaultSettings_AreValid(string overlay)
    {
        var pod = BuildPatchedWorker(overlay).GetNode("spec/template/spec")!;
        var settings = pod.GetItems("containers/0/env").ToDictionary(e => e.GetText("name"), e => (string?)e.GetText("value"));

        var options = VaultOptions.FromSettings(name => settings.GetValueOrDefault("CAVRA_VAULT__" + name));

        (options is not null).ShouldBe(overlay == "production");
        if (options is not null) pod.GetItems("containers/0/volumeMounts").ShouldContain(
            m => options.SecretFile.StartsWith(m.GetText("mountPath") + "/", StringComparison.Ordinal));
        pod.GetItems("containers/0/volumeMounts").Select(m => m.GetText("name")).ShouldBeSubsetOf(
            pod.GetItems("volumes").Select(v => v.GetText("name")).Append("data"));
    }

    [Fact]
    public void Compose_WorkerVaultSettings_MatchVaultService()
    {
        var compose = DeployFiles.ReadYaml("compose.yaml").Single();
        var worker = compose.GetNode("services/worker-1")!;

        var options = VaultOptions.FromSettings(name => worker.GetText("environment/CAVRA_VAULT__" + name) is { Length: > 0 } value ? value : null);

        options!.Addresses.Single().ShouldBe(new Uri("https://vault:8200"));
        foreach (var file in new[] { options.CaFile!, options.SecretFile })
        {
            worker.GetItems("secrets").Select(s => "/run/secrets/" + s).ShouldContain(file);
            compose.GetItems("services/vault/secrets").Select(s => "/run/secrets/" + s).ShouldContain(file);
        }

        File.ReadAllText(DeployFiles.GetPath("compose/vault.hcl")).ShouldContain("\"0.0.0.0:8200\"");
        File.ReadAllText(DeployFiles.GetPath("compose/vault-start")).ShouldContain($"role_id={options.Role}\n");
    }

    private static JsonNode BuildPatchedWorker(string overlay)
    {
        var worker = DeployFiles.ReadYaml("kubernetes/base/workers.yaml").Single(o => o.GetText("kind") == "StatefulSet");
        var patches = DeployFiles.ReadYaml($"kubernetes/overlays/{overlay}/kustomization.yaml").Single().GetItems("patches");
        foreach (var operation in patches.Where(p => p.GetText("target/name") == "cavra-worker").SelectMany(
            p => DeployFiles.ParseYaml(p.GetText("patch")).Single().GetItems("")))
        {
            var path = operation.GetText("path");
            var (parent, last) = (worker.GetNode(path[..path.LastIndexOf('/')])!, path[(path.LastIndexOf('/') + 1)..]);
            if (last == "-") parent.AsArray().Add(operation.GetNode("value")!.DeepClone());
            else if (parent is JsonArray items) items[int.Parse(last, System.Globalization.CultureInfo.InvariantCulture)] = operation.GetNode(
                "value")!.DeepClone();
            else parent[last] = operation.GetNode("value")!.DeepClone();
        }

        return worker;
    }
}

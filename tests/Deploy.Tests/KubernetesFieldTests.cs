using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using YamlDotNet.Core;

namespace Cavra.Actors.Deploy;

/// <summary>Validates the manifests against the schema of the target Kubernetes version. An unknown field or a wrong type fails.</summary>
public class KubernetesFieldTests
{
    // cert-manager kinds are omitted because they are not built into Kubernetes.
    private static readonly Dictionary<string, Func<string, object>> DeserializersByKind = new()
    {
        ["ServiceAccount"] = DeserializeStrict<V1ServiceAccount>,
        ["Service"] = DeserializeStrict<V1Service>,
        ["StatefulSet"] = DeserializeStrict<V1StatefulSet>,
        ["Deployment"] = DeserializeStrict<V1Deployment>,
        ["PodDisruptionBudget"] = DeserializeStrict<V1PodDisruptionBudget>,
        ["HorizontalPodAutoscaler"] = DeserializeStrict<V2HorizontalPodAutoscaler>,
        ["NetworkPolicy"] = DeserializeStrict<V1NetworkPolicy>,
        ["ConfigMap"] = DeserializeStrict<V1ConfigMap>,
        ["Ingress"] = DeserializeStrict<V1Ingress>,
        ["Job"] = DeserializeStrict<V1Job>,
        ["Role"] = DeserializeStrict<V1Role>,
        ["RoleBinding"] = DeserializeStrict<V1RoleBinding>,
    };

    [Fact]
    public void BaseManifests_EveryField_MatchesKubernetesSchema()
    {
        ValidateManifests(Directory.GetFiles(DeployFiles.GetPath("kubernetes/base"), "*.yaml").SelectMany(DeployFiles.ReadYaml)).ShouldBeGreaterThan(15);
    }

    /// <summary>Asserts that each built-in Kubernetes object passes strict deserialization.</summary>
    /// <returns>The number of objects that were validated.</returns>
    internal static int ValidateManifests(IEnumerable<JsonNode> objects)
    {
        var known = objects.Where(o => DeserializersByKind.ContainsKey(o.GetText("kind"))).ToList();
        foreach (var manifest in known) Should.NotThrow(() => DeserializeManifest(manifest), $"{manifest.GetText("kind")} {manifest.GetText("metadata/name")}");
        return known.Count;
    }

    [Theory]
    [InlineData("spec/template/spec", "restartPolcy", "Always")]
    [InlineData("spec", "replicas", "two")]
    public void DeserializeManifest_UnknownFieldOrWrongType_Throws(string path, string field, string value)
    {
        var deployment = DeployFiles.ReadYaml("kubernetes/base/api.yaml").First(o => o.GetText("kind") == "Deployment");
        ((JsonObject)deployment.GetNode(path)!)[field] = value;

        Should.Throw<YamlException>(() => DeserializeManifest(deployment));
    }

    // JSON is valid YAML, and the deserializer accepts a quoted number for a numeric field.
    private static object DeserializeManifest(JsonNode manifest) => DeserializersByKind[manifest.GetText("kind")](manifest.ToJsonString());

    private static object DeserializeStrict<T>(string text) => KubernetesYaml.Deserialize<T>(text, strict: true)!;
}

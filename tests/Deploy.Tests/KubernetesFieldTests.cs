using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using YamlDotNet.Core;

namespace Cavra.Actors.Deploy;

/// <summary>Validates the manifests against the schema of the target Kubernetes version. An unknown field or a wrong type fails.</summary>
public class KubernetesFieldTests
{
    // cert-manager kinds are omitted because they are not built into Kubernetes.
    private static readonly Dictionary<string, Func<string, object>> Readers = new()
    {
        ["ServiceAccount"] = Strict<V1ServiceAccount>,
        ["Service"] = Strict<V1Service>,
        ["StatefulSet"] = Strict<V1StatefulSet>,
        ["Deployment"] = Strict<V1Deployment>,
        ["PodDisruptionBudget"] = Strict<V1PodDisruptionBudget>,
        ["HorizontalPodAutoscaler"] = Strict<V2HorizontalPodAutoscaler>,
        ["NetworkPolicy"] = Strict<V1NetworkPolicy>,
        ["ConfigMap"] = Strict<V1ConfigMap>,
        ["Ingress"] = Strict<V1Ingress>,
    };

    [Fact]
    public void EveryField_IsOneThatKubernetesKnows()
    {
        Check(Directory.GetFiles(DeployFiles.At("kubernetes/base"), "*.yaml").SelectMany(DeployFiles.Read)).ShouldBeGreaterThan(15);
    }

    /// <summary>Asserts that each built-in Kubernetes object passes strict deserialization.</summary>
    /// <returns>The number of objects that were validated.</returns>
    internal static int Check(IEnumerable<JsonNode> objects)
    {
        var known = objects.Where(o => Readers.ContainsKey(o.Text("kind"))).ToList();
        foreach (var one in known) Should.NotThrow(() => Read(one), $"{one.Text("kind")} {one.Text("metadata/name")}");
        return known.Count;
    }

    [Theory]
    [InlineData("spec/template/spec", "restartPolcy", "Always")]
    [InlineData("spec", "replicas", "two")]
    public void Field_UnknownOrOfAnotherType_IsFound(string path, string field, string value)
    {
        var deployment = DeployFiles.Read("kubernetes/base/api.yaml").First(o => o.Text("kind") == "Deployment");
        ((JsonObject)deployment.Get(path)!)[field] = value;

        Should.Throw<YamlException>(() => Read(deployment));
    }

    // JSON is valid YAML, and the deserializer accepts a quoted number for a numeric field.
    private static object Read(JsonNode one) => Readers[one.Text("kind")](one.ToJsonString());

    private static object Strict<T>(string text) => KubernetesYaml.Deserialize<T>(text, strict: true)!;
}

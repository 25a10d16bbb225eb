using System.Text.Json.Nodes;

namespace Cavra.Actors.SystemTests.Approvals;

/// <summary>Changes a Deployment and ConfigMaps in a namespace of its own.</summary>
internal sealed class KubernetesScenario : Scenario
{
    private const string DeleteDeployment = "kubectl delete deployment web";

    // Its selector differs from the old one, and cannot be changed in place.
    private const string RecreateDeployment = "kubectl create deployment web --image=web:3 --dry-run=client -o json | sed 's/\"app\"/\"part\"/' "
        + "| kubectl apply -f -";

    // It repeats the other fields, so previews leave it out.
    private const string LastApplied = "metadata.annotations.kubectl.kubernetes.io/last-applied-configuration";

    // The server and its controllers maintain these.
    private static readonly string[] IgnoredFields =
    [
        "status", "metadata.uid", "metadata.resourceVersion", "metadata.generation", "metadata.creationTimestamp",
        "metadata.annotations.deployment.kubernetes.io/revision",
    ];

    internal KubernetesScenario(int seed)
        : base(seed)
    {
        Setup.Add("kubectl create deployment web --image=web:1 --replicas=2; kubectl create configmap settings --from-literal=mode=old");
        Setup.AddRange(PickSome(
            0, 2, "kubectl scale deployment web --replicas=6", "kubectl set image deployment/web web=web:hotfix",
            "kubectl label configmap settings owner=other", "kubectl create configmap flags --from-literal=beta=theirs"));
        GenerateJob();
    }

    internal override string Kind => "kubernetes";

    internal override Task<JsonObject> RegisterAsync(ScenarioTargets targets, string site) =>
        Task.FromResult(new JsonObject { ["cluster"] = ScenarioTargets.ClusterName, ["namespace"] = site });

    internal override Task CreateAsync(ScenarioTargets targets, string site) =>
        RunAsync(targets, site, string.Join('\n', Setup.Prepend($"kubectl create namespace {site}")));

    internal override Task<string> RunAsync(ScenarioTargets targets, string site, string script) => targets.RunInNamespaceAsync(script, site);

    internal override async Task<string> ReadStateAsync(ScenarioTargets targets, string site)
    {
        var list = JsonNode.Parse(await RunAsync(targets, site, "kubectl get deployments,configmaps -o json"))!;
        return string.Join(
            '\n',
            from item in list["items"]!.AsArray()
            let subject = $"{($"{item["kind"]}" == "Deployment" ? "deployments.apps" : "configmaps")}/{item["metadata"]!["name"]}"
            where subject != "configmaps/kube-root-ca.crt"
            from field in Flatten(item, "")
            where !IsIgnored(field.Path)
            select $"{subject}\t{(field.Path == LastApplied ? "~last-applied" : field.Path)}\t{field.Value}");
    }

    internal override void ReadPreview(StepClaims step, Prediction prediction)
    {
        var subject = "";
        var parents = new List<(int Indent, string Key)>();

        foreach (var line in step.Preview.Split('\n'))
        {
            if (line.Split(' ') is ["create" or "update" or "delete", var name, "in", "namespace", _])
                subject = name;
            if (line.StartsWith("delete ", StringComparison.Ordinal))
                prediction.Remove(subject);
            if (line.Contains("(replaces the deleted object", StringComparison.Ordinal))
                prediction.Restore(subject);
            if (line is not ['+' or '-' or ' ', ' ', ..] || line[2..].TrimStart(' ', '-').Split(':', 2) is not [var key, var value])
                continue;
            var indent = line.IndexOf(key, 2, StringComparison.Ordinal);
            parents.RemoveAll(parent => parent.Indent >= indent);
            parents.Add((indent, key));
            var path = string.Join('.', parents.Select(parent => parent.Key));
            var isStated = line[0] != ' ' && value is not ("" or " {}") && !IsIgnored(path);
            if (isStated && (line[0] == '+' || prediction.Exists(subject)))
                prediction.Apply(line[0], new(subject, path), value.Trim(' ', '"'));
        }
    }

    private static bool IsIgnored(string path) => Array.Exists(IgnoredFields, field => path.StartsWith(field, StringComparison.Ordinal));

    /// <summary>Omits the positions in arrays, which all have one element here.</summary>
    private static IEnumerable<(string Path, string Value)> Flatten(JsonNode? node, string path) => node switch
    {
        JsonObject fields => fields.SelectMany(field => Flatten(field.Value, $"{path}.{field.Key}")),
        JsonArray items => items.SelectMany(item => Flatten(item, path)),
        _ => [(path[1..], $"{node}")],
    };

    private void GenerateJob()
    {
        Lines.AddRange(PickSome(
            1, 3, "kubectl scale deployment web --replicas=4", "kubectl set image deployment/web web=web:2",
            "kubectl set env deployment/web MODE=new", "kubectl label deployment web tier=front",
            """kubectl patch configmap settings -p '{"data":{"mode":"new"}}'""",
            "kubectl create configmap flags --from-literal=beta=on", "kubectl delete configmap settings", DeleteDeployment));
        if (Lines.Contains(DeleteDeployment) && HasChance(60))
            Lines.Add(RecreateDeployment);
        if (Lines.Contains("kubectl delete configmap settings") && HasChance(60))
            Lines.Add("kubectl create configmap settings --from-literal=mode=fresh");
        if (HasChance(20))
            Setup.Add("""kubectl patch configmap settings -p '{"metadata":{"labels":{"by":"hand"}},"data":{"size":"9"}}'""");
        if (HasChance(20))
            InsertAnywhere("kubectl scale deployment missing --replicas=1");
        string[] writes =
        [
            "kubectl scale deployment web --replicas=7", "kubectl create configmap flags --from-literal=beta=late",
            "kubectl annotate deployment web note=theirs", """kubectl patch configmap settings -p '{"data":{"mode":"theirs"}}'""",
        ];
        EarlyWrite = HasChance(30) ? Pick(writes) : null;
        LateWrite = HasChance(35) ? Pick(writes) : null;
        RequestFields["diff"] = HasChance(50) ? true : null;
    }
}

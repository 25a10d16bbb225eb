using Cavra.Actors.Bench.Features.Clients;
using Cavra.Actors.Bench.Features.Lab;

namespace Cavra.Actors.Bench.Features.Table;

/// <summary>The jobs on a Kubernetes cluster.</summary>
internal static class KubernetesFeatures
{
    private const string GetCommand = "kubectl get configmaps -n default -l bench -o yaml";
    private const string ApplyCommand = "kubectl apply -n default -f maps.yaml";
    private const string DeleteAll = "kubectl delete --raw '/api/v1/namespaces/default/configmaps?labelSelector=bench'";
    private const string SelectCluster = "kubectl config use-context kube";

    internal static Feature[] All =>
    [
        new("kube-get", LabTarget.Kubernetes, "objects", 1, 500)
        {
            Generate = input => WriteManifest(input, GetCommand),
            HasFixedInput = true,
            Setup = $"{DeleteAll}; kubectl create -n default -f maps.yaml",
            Plain = GetCommand,
            Interfaces =
            [
                Via.Cli($"cavra do --cluster kube -- {GetCommand}"), Via.Prompt("kube:kube"), Via.Wrap(GetCommand, SelectCluster),
                Via.ApiCommand("cluster", "kube"), Via.McpRead("cluster", "kube").SmallOnly,
            ],
        },
        new("kube-apply", LabTarget.Kubernetes, "objects", 1, 100)
        {
            Generate = input => WriteManifest(input, ApplyCommand),
            Reset = $"{DeleteAll}; sed s/item/old/ maps.yaml | kubectl create -n default --save-config -f -",
            Plain = ApplyCommand,
            Interfaces =
                [Via.Cli($"cavra do --cluster kube -- {ApplyCommand}"), Via.Prompt("kube:kube", "{command}\n:submit"), Via.Wrap(ApplyCommand, SelectCluster)],
            Check = $"{GetCommand} | has_tokens",
            IsUndoable = true,
        },
    ];

    private static void WriteManifest(SeededInput input, string command)
    {
        input.WriteCommand(command);
        input.WriteLines("maps.yaml", input.CreateItems().Select(item => $$$"""
            ---
            apiVersion: v1
            kind: ConfigMap
            metadata: {name: map-{{{item.Id:000000}}}, labels: {bench: map}}
            data: {name: {{{item.Token}}}, note: {{{item.Text}}}}
            """));
    }
}

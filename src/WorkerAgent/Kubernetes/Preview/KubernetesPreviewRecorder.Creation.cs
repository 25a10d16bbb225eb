using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Kubernetes.Proxy;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Preview;

// Previews new objects. A dry run fails if it depends on an earlier change of the same command, so such an object is shown as it was sent.
internal sealed partial class KubernetesPreviewRecorder
{
    private const int GeneratedSuffixLength = 5;
    private readonly HashSet<string> _changedDefinitions = new(StringComparer.Ordinal);

    private static bool CanCreate(KubernetesRequest request) =>
        request.Info.Subresource.Length == 0 && (request.Info.Verb == "create" || request.ContentType == DryRunEnforcer.ApplyType);

    private async Task<KubernetesResponse> CreateAsync(KubernetesRequest request, CancellationToken cancellationToken)
    {
        // A server-side apply would be merged with the live object, which the command has deleted.
        var creation = request.Info.Verb == "create" ? request : request with
        {
            Info = request.Info.WithParameter("force", null) with { Method = HttpMethod.Post, Verb = "create", Path = request.Info.CollectionPath },
            ContentType = DryRunEnforcer.YamlType,
        };
        var response = await client.SendAsync(creation, cancellationToken);
        if (!response.IsSuccess)
            return CreateDespiteError(request, response);
        return response.ParseObject() is { } created ? RecordCreation(request, response, created) : response;
    }

    private KubernetesResponse ChangeObjectOfNewType(KubernetesRequest request) =>
        CanCreate(request) ? CreateAsSent(request, "its type does not exist yet") : CreateNotFound(request.Info);

    /// <summary>Records a creation if an earlier change of the command explains the API server's error. Otherwise, returns the error.</summary>
    private KubernetesResponse CreateDespiteError(KubernetesRequest request, KubernetesResponse error)
    {
        var info = request.Info;
        if (!info.IsNamespaceObject && _pretended.TryFind("/api/v1/namespaces/" + info.Namespace, out var created) && created is not null)
            return CreateAsSent(request, "the namespace does not exist yet");
        var message = error.GetErrorMessage();
        var name = error.ParseObject().FindText("details", "name") ?? "";
        var obstacle = error.StatusCode switch
        {
            _ when !CanCreate(request) => null,
            409 when _pretended.TryFind((info with { Name = name }).ObjectPath, out var live) && live is null =>
                "it replaces an object that the command deletes first",
            // For example, the role of a binding or the service account of a pod.
            403 or 404 when _pretended.ListCreated(info.Namespace).Any(
                other => message.Contains($"\"{other.Name}\" not found", StringComparison.Ordinal)) => "it refers to an object that does not exist yet",
            400 or 422 when _changedDefinitions.Contains(info.QualifiedResource) => "the command changes its type first",
            _ => null,
        };
        return obstacle is null ? error : CreateAsSent(request, obstacle);
    }

    /// <param name="obstacle">Why the API server cannot validate the object.</param>
    private KubernetesResponse CreateAsSent(KubernetesRequest request, string obstacle)
    {
        if (!CanCreate(request) || SentObjectReader.Read(request) is not { } sent || sent["metadata"] is not JsonObject metadata)
        {
            throw new KubernetesRefusalException(
                $"'{request.Info}' cannot be previewed, because {obstacle}. Apply a manifest instead, or make this change in a separate step");
        }

        if (request.Info.IsSecret)
            sent["kind"] = "Secret";
        metadata["name"] ??= metadata.FindText("generateName") + RandomNumberGenerator.GetHexString(GeneratedSuffixLength, lowercase: true);
        metadata["uid"] = Guid.NewGuid().ToString();
        return RecordCreation(request, KubernetesResponse.FromJson(201, sent), sent, $"  (not validated, because {obstacle})\n");
    }

    private KubernetesResponse RecordCreation(KubernetesRequest request, KubernetesResponse response, JsonObject created, string note = "")
    {
        var info = request.Info;
        var stable = DryRunResultStabilizer.Stabilize(null, created);
        var shown = info with { Verb = "create", Name = stable.FindText("metadata", "name") ?? "" };
        AddDifference(request, shown, null, stable, note, Notes?.DescribeCreation(info, stable) ?? "");
        _pretended.AddCreated(info with { Name = created.FindText("metadata", "name") ?? "" }, created);
        if (info.QualifiedResource == PretendedTypes.DefinitionResource)
            _newTypes.Add(created);
        return response;
    }
}

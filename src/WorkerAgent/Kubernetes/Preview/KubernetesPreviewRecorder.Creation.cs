using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Kubernetes.Proxy;
using Cavra.Actors.WorkerAgent.Kubernetes.Queues;
using Cavra.Actors.WorkerAgent.Kubernetes.Rollback;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Preview;

// Previews new objects. A dry run fails if it depends on an earlier change of the same command, so such an object is shown as it was sent.
internal sealed partial class KubernetesPreviewRecorder
{
    private const int GeneratedSuffixLength = 5;
    private const string DefaultNamespace = "default";

    private static bool CanCreate(KubernetesRequest request) =>
        request.Info.Subresource.Length == 0 && (request.Info.Verb == "create" || request.ContentType == DryRunEnforcer.ApplyType);

    /// <summary>A server-side apply would be merged with the live object, which the command has deleted.</summary>
    private static KubernetesRequest ToCreation(KubernetesRequest request) => request.Info.Verb == "create" ? request : request with
    {
        Info = request.Info.WithParameter("force", null) with { Method = HttpMethod.Post, Verb = "create", Path = request.Info.CollectionPath },
        ContentType = DryRunEnforcer.YamlType,
    };

    private static bool IsDefinitionOf(PretendedObject change, KubernetesRequestInfo request) =>
        change is { State: PretendedState.Updated, Target.QualifiedResource: PretendedTypes.DefinitionResource }
        && change.Target.Name == request.QualifiedResource;

    private async Task<KubernetesResponse> CreateAsync(KubernetesRequest request, CancellationToken cancellationToken)
    {
        if (earlier is not null && _pretended.Find((request.Info with { Name = SentObjectReader.ReadName(request) }).ObjectPath)
            is { State: PretendedState.Created } existing)
            return CreateAlreadyExists(existing.Target);

        var response = await client.SendAsync(ToCreation(request), cancellationToken);
        if (!response.IsSuccess)
            return await CreateDespiteErrorAsync(request, response, cancellationToken);
        if (response.ParseObject() is not { } created)
            return response;
        return RecordCreation(request, response, created, await DescribeReleaseAsync(request, created, cancellationToken));
    }

    private KubernetesResponse ChangeObjectOfNewType(KubernetesRequest request) =>
        CanCreate(request) ? CreateAsSent(request, "its type does not exist yet") : CreateNotFound(request.Info);

    /// <summary>Records a creation if an earlier change explains the API server's error. Otherwise, returns the error.</summary>
    private async Task<KubernetesResponse> CreateDespiteErrorAsync(
        KubernetesRequest request, KubernetesResponse error, CancellationToken cancellationToken)
    {
        var info = request.Info;
        if (!info.IsNamespaceObject && _pretended.Find("/api/v1/namespaces/" + info.Namespace) is { State: PretendedState.Created })
            return await CreateInNewNamespaceAsync(request, cancellationToken);

        var message = error.GetErrorMessage();
        var target = info with { Name = error.ParseObject().FindText("details", "name") ?? "" };
        var isReplacement = CanCreate(request) && _pretended.Find(target.ObjectPath) is { State: PretendedState.Deleted };
        if (isReplacement && error.StatusCode == 409 && earlier is not null
            && await TryReplaceAsync(request, target, cancellationToken) is { } replaced)
            return replaced;

        var obstacle = error.StatusCode switch
        {
            _ when !CanCreate(request) => null,
            409 when isReplacement => $"it replaces an object that {(earlier is null ? "the command deletes" : "is deleted")} first",
            // For example, the role of a binding or the service account of a pod.
            403 or 404 when _pretended.ListCreated(info.Namespace).Any(
                other => message.Contains($"\"{other.Name}\" not found", StringComparison.Ordinal)) => "it refers to an object that does not exist yet",
            400 or 422 when Changes.Any(change => IsDefinitionOf(change, info)) => "the command changes its type first",
            _ => null,
        };
        if (obstacle is null && CanCreate(request) && await IsDoubtfulAsync(request, error, cancellationToken))
            obstacle = EarlierStep;
        return obstacle is null ? error : CreateAsSent(request, obstacle);
    }

    private async Task<KubernetesResponse> CreateInNewNamespaceAsync(KubernetesRequest request, CancellationToken cancellationToken)
    {
        const string obstacle = "the namespace does not exist yet";

        // Only the API server can decode the Protobuf that a command such as `kubectl create deployment` sends.
        var created = earlier is not null && CanCreate(request) && SentObjectReader.Read(request) is null
            ? await RenamedCreation.TryAsync(client, ToCreation(request), DefaultNamespace, cancellationToken)
            : null;
        return created is null
            ? CreateAsSent(request, obstacle)
            : RecordCreation(request, KubernetesResponse.FromJson(201, created), created, FormatUntried(obstacle));
    }

    /// <summary>Shows how a new object differs from the deleted one with its name. Returns null if the API server cannot try it.</summary>
    private async Task<KubernetesResponse?> TryReplaceAsync(
        KubernetesRequest request, KubernetesRequestInfo target, CancellationToken cancellationToken)
    {
        var live = await client.GetAsync(target.ObjectPath!, cancellationToken);
        if (!live.IsSuccess || live.ParseObject() is not { } before
            || await RenamedCreation.TryAsync(client, ToCreation(request), otherNamespace: null, cancellationToken) is not { } created)
            return null;

        var stable = DryRunResultStabilizer.Stabilize(null, created);
        var details = Notes?.DescribeCreation(target, stable) ?? "";
        if (target.IsSecret && SecretMasker.IsHelmRelease(created))
            Notes?.Findings.AddLoss("a deleted revision of a Helm release does not come back, because this command reuses its number");

        const string note = "  (replaces the deleted object, with these differences)\n";
        AddDifference(request, target with { Verb = "create" }, ObjectComparer.Normalize(before), ObjectComparer.Normalize(stable), note, details);
        _pretended.AddCreated(target, created);
        return KubernetesResponse.FromJson(201, created);
    }

    /// <param name="obstacle">Why the API server cannot validate the object.</param>
    private KubernetesResponse CreateAsSent(KubernetesRequest request, string obstacle)
    {
        var sent = SentObjectReader.Read(request);
        if (!CanCreate(request) || sent?["metadata"] is not JsonObject metadata)
        {
            throw new KubernetesRefusalException(
                $"'{request.Info}' cannot be previewed, because {obstacle}. Apply a manifest instead, or make this change in a separate step");
        }

        if (request.Info.IsSecret)
            sent["kind"] = "Secret";
        metadata["name"] ??= metadata.FindText("generateName") + RandomNumberGenerator.GetHexString(GeneratedSuffixLength, lowercase: true);
        metadata["uid"] = Guid.NewGuid().ToString();
        return RecordCreation(request, KubernetesResponse.FromJson(201, sent), sent, FormatUntried(obstacle));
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

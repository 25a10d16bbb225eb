using System.Text.Json.Nodes;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Kubernetes.Proxy;
using Cavra.Actors.WorkerAgent.Kubernetes.Queues;
using Cavra.Actors.WorkerAgent.Kubernetes.Rollback;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Preview;

// Lets an estimate allow for the commands before it, and keeps what the commands after it need to know.
internal sealed partial class KubernetesPreviewRecorder
{
    private const string EarlierStep = "it may depend on an earlier change";

    private bool _hasUnknownEffects;

    /// <summary>The objects that this command changes, as it would leave them.</summary>
    internal IReadOnlyCollection<PretendedObject> Changes => _pretended.OwnChanges;

    /// <summary>Whether <see cref="Changes"/> has everything that a later command could notice, apart from what workloads do.</summary>
    internal bool IsEffectKnown => !_hasUnknownEffects && !_pretended.HasForgottenObjects && !Changes.Any(change => change.HasUnknownEffects);

    internal bool AreEarlierChangesKnown => earlier is not { AreKnown: false };

    /// <summary>Whether the API server has rejected a change for a reason that no earlier command removes.</summary>
    internal bool HasCertainError { get; private set; }

    /// <summary>The API server's reason for the first change that is certainly invalid, or null.</summary>
    internal string? InvalidChange { get; set; }

    private static PretendedObjects InheritObjects(EarlierChanges? earlier)
    {
        var objects = new PretendedObjects(showsUpdates: earlier is not null);
        foreach (var change in earlier?.Objects ?? [])
            objects.Inherit(change);

        return objects;
    }

    private static PretendedTypes InheritTypes(EarlierChanges? earlier)
    {
        var types = new PretendedTypes();
        foreach (var change in earlier?.Objects ?? [])
        {
            if (change is { State: PretendedState.Created, Target.QualifiedResource: PretendedTypes.DefinitionResource })
                types.Add(change.Response!.ParseObject()!);
        }

        return types;
    }

    private static KubernetesResponse CreateAlreadyExists(KubernetesRequestInfo target)
    {
        var status = KubernetesResponse.FromError(409, $"{target.QualifiedResource} \"{target.Name}\" already exists").ParseObject()!;
        status["reason"] = "AlreadyExists";
        return KubernetesResponse.FromJson(409, status);
    }

    private static string FormatSent(KubernetesRequest request, JsonObject? sent)
    {
        if (sent is null && DryRunEnforcer.ParseJson(request.Body) is JsonArray operations)
        {
            foreach (var operation in request.Info.IsSecret ? operations.OfType<JsonObject>() : [])
                operation.Remove("value");

            return KubernetesObjectDiff.Format(null, new() { ["patch"] = operations });
        }

        if (sent?.DeepClone() is not JsonObject shown)
            return "  (Cavra cannot display what it sends)\n";

        if (request.Info.IsSecret)
            shown["kind"] = "Secret";

        return KubernetesObjectDiff.Format(null, shown);
    }

    /// <summary>The text of a binding preview must not change, because its digest is what was approved.</summary>
    private string FormatUntried(string obstacle) => $"  (not {(earlier is null ? "validated" : "tried")}, because {obstacle})\n";

    /// <summary>Returns whether an estimate goes on despite an error, because an earlier change may remove it.</summary>
    private async Task<bool> IsDoubtfulAsync(KubernetesRequest request, KubernetesResponse error, CancellationToken cancellationToken)
    {
        if (earlier is null)
            return false;

        var target = request.Info.Verb == "create" ? request.Info with { Name = SentObjectReader.ReadName(request) } : request.Info;

        // Helm deletes the objects of its hooks, whether they exist or not.
        if (error.StatusCode == 404 && request.Info.Method == HttpMethod.Delete)
            return false;

        if (earlier.MayRemove(target, error))
        {
            return error.StatusCode != 403 || earlier.MayGrantPermissions
                || await new PermissionChecker(client).IsAllowedAsync(request.Info, cancellationToken) != false;
        }

        if (!error.IsInvalid)
            return false;

        if (Changes.Any(change => change.MayRemove(target, error)))
            return true;

        InvalidChange ??= $"the API server rejects '{target}': {error.GetErrorMessage()}";
        return false;
    }

    private async Task<KubernetesResponse> UpdateDespiteErrorAsync(
        KubernetesRequest request, KubernetesResponse error, CancellationToken cancellationToken)
    {
        if (!await IsDoubtfulAsync(request, error, cancellationToken) || await ReadCurrentAsync(request.Info, cancellationToken) is not { } current)
            return error;

        return await UpdateAsSentAsync(request, current, EarlierStep, cancellationToken);
    }

    /// <summary>Shows an update that the API server cannot try yet as the client sends it.</summary>
    private async Task<KubernetesResponse> UpdateAsSentAsync(
        KubernetesRequest request, JsonObject current, string obstacle, CancellationToken cancellationToken)
    {
        var info = request.Info;
        var sent = SentObjectReader.Read(request);
        var isScale = info.Subresource == "scale";
        var fields = isScale ? new() { ["spec"] = sent.Find("spec")?.DeepClone() ?? new JsonObject() } : sent;
        var updated = fields is null ? current : UpdateCombiner.ApplyUntried(fields, current);
        var notes = Notes is null ? "" : await Notes.DescribeUpdateAsync(info, current, updated, cancellationToken);
        Report.Add(info, info with { Verb = "update", Subresource = "" }, FormatUntried(obstacle) + FormatSent(request, sent) + notes);
        _pretended.AddUpdated(info with { Subresource = "" }, updated);
        _hasUnknownEffects |= !isScale;
        return KubernetesResponse.FromJson(200, !isScale ? updated : new JsonObject
        {
            ["apiVersion"] = "autoscaling/v1",
            ["kind"] = "Scale",
            ["metadata"] = new JsonObject { ["name"] = info.Name, ["namespace"] = info.Namespace },
            ["spec"] = fields!["spec"]!.DeepClone(),
        });
    }

    /// <summary>Returns the two versions of an update as they will be after the earlier updates of the same object.</summary>
    private (JsonObject? Before, JsonObject After) IncludePendingUpdate(KubernetesRequest request, JsonObject? live, JsonObject tried)
    {
        if (live is null || _pretended.Find(request.Info.ObjectPath)?.Response?.ParseObject() is not { } pending)
            return (live, tried);

        if (request.Info.Subresource != "scale")
            return (pending, UpdateCombiner.Combine(request, live, pending, tried));

        if (pending.Find("spec", "replicas") is { } replicas)
            (live["spec"] ??= new JsonObject())["replicas"] = replicas.DeepClone();

        return (live, tried);
    }

    private async Task RememberUpdateAsync(KubernetesRequestInfo info, JsonObject? before, JsonObject after, CancellationToken cancellationToken)
    {
        if (before is not null && ObjectComparer.AreIdentical(before, after))
            return;

        var whole = info.Subresource == "scale" ? await ReadCurrentAsync(info, cancellationToken) : after;
        if (info.Subresource == "scale" && whole.Find("spec") is JsonObject spec)
            spec["replicas"] = (int?)after.Find("spec", "replicas") ?? 0;

        if (whole is null)
            _hasUnknownEffects = true;
        else
            _pretended.AddUpdated(info with { Subresource = "" }, whole);
    }

    private async Task<JsonObject?> ReadCurrentAsync(KubernetesRequestInfo info, CancellationToken cancellationToken)
    {
        var response = _pretended.Find(info.ObjectPath)?.Response ?? await client.GetAsync(info.ObjectPath!, cancellationToken);
        return response.IsSuccess ? response.ParseObject() : null;
    }
}

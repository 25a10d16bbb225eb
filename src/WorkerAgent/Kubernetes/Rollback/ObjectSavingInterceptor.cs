using System.Text.Json.Nodes;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.WorkerAgent.Changes;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Kubernetes.Dependents;
using Cavra.Actors.WorkerAgent.Kubernetes.Helm;
using Cavra.Actors.WorkerAgent.Kubernetes.Preview;
using Cavra.Actors.WorkerAgent.Kubernetes.Proxy;
using Cavra.Actors.WorkerAgent.Undo;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Rollback;

/// <summary>
/// Saves each object on the Cavra server before a step with <c>rollback: auto</c> changes it (ADR 37). The record includes the result of a
/// dry run, so a rollback can recognize the step's change even if this worker dies before the API server responds.
/// </summary>
/// <param name="findings">Set for an offered undo. A request that cannot be saved or undone is then noted and sent, instead of refused.</param>
internal sealed class ObjectSavingInterceptor(SavedObjectClient store, TimeProvider time, FindingsCollector? findings = null)
    : IKubernetesMutationInterceptor
{
    /// <summary>The maximum number of objects that one <c>deletecollection</c> request can delete.</summary>
    internal const int MaxCollectionSize = 500;

    /// <summary>How many times one request saves an object that other clients keep changing.</summary>
    internal const int MaxSaves = 5;

    /// <summary>How many times a request is sent for one saved object whose status keeps changing.</summary>
    private const int MaxSendsPerSave = 5;

    private readonly ObjectRecorder _saved = new(store, findings);
    private DependentGuard? _dependents;

    /// <summary>Finds what an offered undo of a Helm upgrade does not bring back.</summary>
    internal HelmDriftFinder? Drifts { get; init; }

    public void CheckConnect(KubernetesRequestInfo request)
    {
        if (findings is null)
            ReversibilityRules.CheckRequest(request);
        else
            findings.AddLoss("what a command did in a container stays");
    }

    public async Task<KubernetesResponse> InterceptAsync(KubernetesRequest request, KubernetesApiClient client, CancellationToken cancellationToken)
    {
        _saved.IsFromHelm = request.IsFromHelm;
        try
        {
            return await SaveAndSendAsync(request, client, cancellationToken);
        }
        catch (KubernetesRefusalException error) when (findings is not null)
        {
            var response = await client.SendAsync(request, cancellationToken);
            if (!IsRejected(response))
                findings.AddLoss(error.Loss ?? $"Cavra could not save the object of '{request.Info}'");
            return response;
        }
    }

    private async Task<KubernetesResponse> SaveAndSendAsync(
        KubernetesRequest request, KubernetesApiClient client, CancellationToken cancellationToken)
    {
        // Reviews are sent as POST requests, but they store nothing.
        if (request.Info.Group is "authorization.k8s.io" or "authentication.k8s.io")
            return await client.SendAsync(request, cancellationToken);
        ReversibilityRules.CheckRequest(request.Info);
        if (request.Info.Verb == "deletecollection")
            return await DeleteCollectionAsync(request, client, cancellationToken);
        for (var attempt = 0; attempt < MaxSaves; attempt++)
        {
            var response = request.Info.Verb == "delete"
                ? await TryDeleteAsync(request, client, cancellationToken) : await TryWriteAsync(request, client, cancellationToken);
            if (response is not null)
                return response;
        }

        throw new KubernetesRefusalException(
            $"'{request.Info}' was not applied, because another user or process changed the object each of the {MaxSaves} times that Cavra "
            + "saved it for 'rollback: auto'. Retry the step when the object changes less often", 409);
    }

    /// <summary>Applies a request only to the saved object. Returns null if the object has changed and must be saved again.</summary>
    private static async Task<KubernetesResponse?> SendIfUnchangedAsync(
        KubernetesRequest request, ObjectChange change, KubernetesApiClient client, CancellationToken cancellationToken)
    {
        var version = GetVersion(change.Before);
        for (var attempt = 0; attempt < MaxSendsPerSave; attempt++)
        {
            if (version is null || VersionPrecondition.TryAdd(request, version) is not { } conditional)
                return await client.SendAsync(request, cancellationToken);
            var response = await client.SendAsync(conditional, cancellationToken);
            if (response.StatusCode != 409)
                return response;
            var current = await ReadAsync(client, change.Path, cancellationToken);
            // The conflict has another cause, such as the step's own UID precondition.
            if (GetVersion(current) == version)
                return response;
            // A status update changes the version, but the saved object is still valid.
            if (current is null || GetUid(current) != GetUid(change.Before) || !ObjectComparer.AreEquivalent(change.Before!, current))
                return null;
            version = GetVersion(current);
        }

        return null;
    }

    private static async Task<JsonObject?> ReadAsync(KubernetesApiClient client, string path, CancellationToken cancellationToken) =>
        await client.GetAsync(path, cancellationToken) switch
        {
            { StatusCode: 404 } => null,
            { IsSuccess: true } response when response.ParseObject() is { } found => found,
            var response => throw new KubernetesRefusalException(
                $"'rollback: auto' must read an object before the step changes it, but the read failed: {response.GetErrorMessage()}",
                response.IsSuccess ? 502 : response.StatusCode),
        };

    private static string GetName(JsonObject? item) => item?["metadata"]?["name"]?.ToString() ?? "";

    private static long? GetGeneration(JsonObject? item) => (long?)item?["metadata"]?["generation"];

    private static string? GetVersion(JsonObject? item) => item?["metadata"]?["resourceVersion"]?.ToString();

    private static string? GetUid(JsonObject? item) => item?["metadata"]?["uid"]?.ToString();

    // After any other error, such as a timeout, the API server may still have applied the request.
    private static bool IsRejected(KubernetesResponse response) => response.StatusCode is >= 400 and < 500;

    private static async Task<bool> CanDryRunAsync(KubernetesRequestInfo request, KubernetesApiClient client, CancellationToken cancellationToken)
    {
        try
        {
            await new KubernetesApiInspector(client).EnsureDryRunIsHonoredAsync(request, cancellationToken);
            return true;
        }
        catch (KubernetesRefusalException)
        {
            return false;
        }
    }

    /// <summary>Reads the object that a create, update or patch is about to change.</summary>
    private static async Task<ObjectChange> DescribeWriteAsync(
        KubernetesRequestInfo request, JsonObject? predicted, KubernetesApiClient client, CancellationToken cancellationToken)
    {
        // A generated name differs between the dry run and the real request.
        if (request.ObjectPath is not { } path)
            return new(request.CollectionPath, predicted?["metadata"]?["generateName"] is null ? GetName(predicted) : "", null, predicted);
        var before = await ReadAsync(client, path, cancellationToken);
        if (request.Subresource != "scale" || before is null)
            return new(request.CollectionPath, request.Name, before, predicted);
        // A custom resource can keep its replica count in any field.
        var isBuiltIn = request.Group is "" or "apps";
        var scale = isBuiltIn ? before : await ReadAsync(client, request.Path, cancellationToken);
        JsonObject? after = null;
        if (predicted is not null && before["spec"]?["replicas"] is not null)
        {
            after = before.DeepClone().AsObject();
            after["spec"]!["replicas"] = (int?)predicted["spec"]?["replicas"] ?? 0;
        }

        return new(request.CollectionPath, request.Name, before, after) { PreviousScale = (int?)scale?["spec"]?["replicas"] ?? 0 };
    }

    private async Task<KubernetesResponse?> TryWriteAsync(KubernetesRequest request, KubernetesApiClient client, CancellationToken cancellationToken)
    {
        JsonObject? predicted = null;
        if (await CanDryRunAsync(request.Info, client, cancellationToken))
        {
            var dryRun = await client.SendAsync(request with { Info = request.Info.WithParameter("dryRun", "All") }, cancellationToken);
            // The real request would fail for the same reason, unless an admission webhook refuses dry runs.
            if (!dryRun.IsSuccess && findings is null)
                return dryRun;
            predicted = dryRun.IsSuccess ? dryRun.ParseObject() : null;
        }

        var change = await DescribeWriteAsync(request.Info, predicted, client, cancellationToken);
        ReversibilityRules.CheckChange(request.Info, change);
        await ListDependentsAsync(async () =>
        {
            await GetDependentGuard(client).CheckWriteAsync(request.Info, change, cancellationToken);
            return [];
        });
        if (findings is not null && Drifts is not null && request is { IsFromHelm: true, Info: { IsSecret: true, Verb: "create" } }
            && SecretMasker.IsHelmRelease(predicted))
            (await Drifts.FindAsync(predicted!, cancellationToken)).ForEach(drift => findings.AddLoss(drift.Loss));

        var position = await _saved.AddAsync(change, cancellationToken);
        var response = await SendIfUnchangedAsync(request, change, client, cancellationToken);
        if (response is null || IsRejected(response))
            await TryUpdateAsync(_saved.RemoveAsync(position, cancellationToken));
        // An apply or update can also create an object, and no precondition covers that. The status shows whether the object existed.
        else if (response.StatusCode == 200 && change.Before is null && request.Info.Verb != "create")
            await TryUpdateAsync(_saved.ReplaceAsync(position, change with { After = null }, cancellationToken));
        else if (response.StatusCode == 201 && change.Before is not null)
            await TryUpdateAsync(_saved.ReplaceAsync(position, change with { Before = null, After = response.ParseObject() }, cancellationToken));
        else if (response.IsSuccess)
            await TryUpdateAsync(RecordResultAsync(position, change, response, client, cancellationToken));
        return response;
    }

    /// <summary>Replaces the predicted object with the actual one if they differ.</summary>
    private async Task RecordResultAsync(
        long position, ObjectChange change, KubernetesResponse response, KubernetesApiClient client, CancellationToken cancellationToken)
    {
        var actual = change.PreviousScale is null ? response.ParseObject() : await ReadAsync(client, change.Path, cancellationToken);
        // If the generation advanced twice, somebody else changed the object just before a request without a precondition, or just after a
        // scale request. Keep the prediction, so that the rollback notices that change and does not revert it.
        if (actual is null || GetName(actual).Length == 0 || GetGeneration(actual) > GetGeneration(change.Before) + 1)
            return;
        if (change.Before is not null && ObjectComparer.AreEquivalent(change.Before, actual))
            await _saved.RemoveAsync(position, cancellationToken);
        else if (change is not { After: { } predicted, Name.Length: > 0 } || !ObjectComparer.AreEquivalent(predicted, actual))
            await _saved.ReplaceAsync(position, change with { Name = GetName(actual), After = actual }, cancellationToken);
    }

    private async Task<KubernetesResponse?> TryDeleteAsync(
        KubernetesRequest request, KubernetesApiClient client, CancellationToken cancellationToken)
    {
        var target = request.Info;
        // Do not forward the request: it would delete an object that somebody creates in the meantime.
        if (await ReadAsync(client, target.ObjectPath!, cancellationToken) is not { } before)
            return KubernetesResponse.FromError(404, $"{target.QualifiedResource} \"{target.Name}\" not found");
        var change = new ObjectChange(target.CollectionPath, target.Name, before, null)
        {
            IsDeletion = true,
            IsCascading = !DependentFinder.IsOrphaning(request),
        };
        var positions = await SaveDeletionsAsync(request, [change], client, cancellationToken);
        var response = await SendIfUnchangedAsync(request, change, client, cancellationToken);
        foreach (var position in response is null || IsRejected(response) ? positions : [])
            await TryUpdateAsync(_saved.RemoveAsync(position, cancellationToken));
        return response;
    }

    /// <summary>Saves the objects of a delete request with their dependents, and returns the positions. A refusal saves nothing.</summary>
    private async Task<List<long>> SaveDeletionsAsync(
        KubernetesRequest request, List<ObjectChange> deletions, KubernetesApiClient client, CancellationToken cancellationToken)
    {
        var changes = new List<ObjectChange>();
        foreach (var deletion in deletions)
        {
            ReversibilityRules.CheckChange(request.Info, deletion);
            var dependents = await ListDependentsAsync(() => GetDependentGuard(client).PlanDeletionAsync(request, deletion, cancellationToken));
            if (!ReversibilityRules.IsDisposableHook(deletion))
                changes.AddRange([.. dependents, deletion]);
            if (changes.Count > SavedObject.MaxPerRun)
                throw ReversibilityRules.CreateRefusal(request.Info, $"it deletes more than {SavedObject.MaxPerRun} objects");
        }

        var positions = new List<long>();
        foreach (var change in changes)
            positions.Add(await _saved.AddAsync(change, cancellationToken));
        return positions;
    }

    // A step uses one client for all of its changes.
    private DependentGuard GetDependentGuard(KubernetesApiClient client) => _dependents ??= new(client, time);

    /// <summary>Saves the selected objects, and limits the request to exactly the version of the collection that was saved.</summary>
    private async Task<KubernetesResponse> DeleteCollectionAsync(
        KubernetesRequest request, KubernetesApiClient client, CancellationToken cancellationToken)
    {
        var target = request.Info;
        var selection = target with { Query = target.Query.RemoveAll(pair => pair.Key is not ("labelSelector" or "fieldSelector")) };
        var firstPage = selection.WithParameter("limit", MaxCollectionSize.ToString(CultureInfo.InvariantCulture));
        if (await ReadAsync(client, firstPage.PathAndQuery, cancellationToken) is not { } list)
            return KubernetesResponse.FromError(404, $"the API server does not have the resource type {target.QualifiedResource}");
        if (list["metadata"]?["continue"]?.ToString() is { Length: > 0 })
            throw new KubernetesRefusalException(
                $"'rollback: auto' can save at most {MaxCollectionSize} objects for one request, but '{target}' selects more. Use a narrower selector");
        var deletions = new List<ObjectChange>();
        foreach (var item in (list["items"] as JsonArray ?? []).OfType<JsonObject>())
        {
            // The items of a built-in list have no type of their own.
            item["apiVersion"] ??= list["apiVersion"]?.DeepClone();
            item["kind"] ??= list["kind"]?.ToString()[..^"List".Length];
            var collection = (target with { Namespace = item["metadata"]?["namespace"]?.ToString() ?? "" }).CollectionPath;
            deletions.Add(new(collection, GetName(item), item, null) { IsDeletion = true });
        }

        await SaveDeletionsAsync(request, deletions, client, cancellationToken);
        var pinned = target.WithParameter("continue", null).WithParameter("resourceVersionMatch", "Exact")
            .WithParameter("resourceVersion", list["metadata"]?["resourceVersion"]?.ToString());
        // Without a body, the API server would also read resourceVersion as a precondition for each object.
        if (request.Body.IsEmpty)
        {
            var withOptions = KubernetesRequest.Create(HttpMethod.Delete, target.Path, VersionPrecondition.CreateDeleteOptions(target));
            request = withOptions with { UserAgent = request.UserAgent };
        }

        // A failed request may have deleted some of the objects, so keep them all. A rollback skips those that still exist.
        return await client.SendAsync(request with { Info = pinned }, cancellationToken);
    }

    /// <summary>An offered undo saves the object itself even if some of its dependents are lost.</summary>
    private async Task<List<ObjectChange>> ListDependentsAsync(Func<Task<List<ObjectChange>>> search)
    {
        try
        {
            return await search();
        }
        catch (KubernetesRefusalException error) when (findings is not null)
        {
            findings.AddLoss(error.Loss ?? error.Message);
            return [];
        }
    }

    /// <summary>Ignores a failure to update a record. The step must get its response, and the earlier record is enough for a rollback.</summary>
    private static async Task TryUpdateAsync(Task update)
    {
        try
        {
            await update;
        }
        catch (Exception error) when (error is OrchestratorClientException or TargetAccessException)
        {
            // If the earlier record does not match the object, the rollback pauses and shows the difference.
        }
    }
}

using System.Text.Json.Nodes;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Kubernetes.Dependents;
using Cavra.Actors.WorkerAgent.Kubernetes.Proxy;
using Cavra.Actors.WorkerAgent.Kubernetes.Queues;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Preview;

/// <summary>Sends a preview's dry runs, describes what each would change, and answers later reads as if the changes had been made.</summary>
/// <param name="earlier">
/// Set for an estimate, which starts from the changes of earlier commands and goes on where the API server cannot try a request. Without it, the
/// preview fails there.
/// </param>
internal sealed partial class KubernetesPreviewRecorder(KubernetesApiClient client, PlannedKubeCluster cluster, EarlierChanges? earlier = null)
{
    private const int MaxAttempts = 3;
    private readonly PretendedObjects _pretended = InheritObjects(earlier);
    private readonly PretendedTypes _newTypes = InheritTypes(earlier);
    private readonly SecretMasker _masker = new();
    private readonly DependentPreview _dependents = new(client);

    // The client usually reads an object just before it patches it. Reads run in parallel, so the pair is a reference type.
    private Tuple<string, KubernetesResponse>? _lastRead;

    /// <summary>The changes so far. Read it after the proxy has stopped.</summary>
    internal PreviewReport Report { get; } = new();

    /// <summary>Null for a runbook's step without an offered undo, whose approved text must not change.</summary>
    internal ChangeNotes? Notes { get; init; } = cluster.IsTyped ? new(client) : null;

    internal PreviewFootprint Footprint { get; } = new();

    /// <summary>The paths of objects that the command's deletions must leave alone.</summary>
    internal ImmutableArray<string> KeptPaths { get; init; } = [];

    /// <summary>Called after each change that the API server has tried.</summary>
    internal Action? ReportProgress { get; init; }

    /// <summary>Returns whether the request is for a type that exists only in this preview. No change to it is sent to the API server.</summary>
    internal bool IsForNewType(KubernetesRequestInfo request) => _newTypes.Contains(request);

    /// <summary>Returns whether the API server's events for a watch could contradict the preview.</summary>
    internal bool HandlesWatch(KubernetesRequestInfo request) => request.Verb == "watch" && (_pretended.Affects(request) || IsForNewType(request));

    /// <summary>Returns whether a read must go through <see cref="ReadAsync"/> instead of being streamed.</summary>
    internal bool HandlesRead(KubernetesRequestInfo request) => request.IsSecret || _newTypes.AffectsDiscovery(request) || request switch
    {
        { Verb: "get", Subresource: "", IsResourceRequest: true } => true,
        { Verb: "list" } => _pretended.Affects(request) || IsForNewType(request),
        _ => false,
    };

    internal async Task<KubernetesResponse> ReadAsync(KubernetesRequest request, CancellationToken cancellationToken)
    {
        var info = request.Info;
        // Only a plain object or list can be masked, and only the original discovery format can be extended.
        request = request with { Body = default, Accept = info.IsSecret || !info.IsResourceRequest ? DryRunEnforcer.JsonType : request.Accept };
        var response = info.Verb == "get" && _pretended.Find(info.ObjectPath) is { } pretended ? pretended.Response ?? CreateNotFound(info)
            : info.Verb == "list" && IsForNewType(info) ? _newTypes.CreateList(info)
            : await ReadLiveAsync(request, cancellationToken);
        if (_newTypes.AffectsDiscovery(info))
            return _newTypes.ApplyToDiscovery(info, response);
        if (info.Verb == "list" && _pretended.Affects(info))
            response = _pretended.ApplyToList(info, response);
        return info.IsSecret ? _masker.MaskResponse(response, KubernetesAccessRules.IsHelmRead(info), cancellationToken) : response;
    }

    /// <summary>Sends a dry run, records its effect and returns the response for the client.</summary>
    internal async Task<KubernetesResponse> RecordDryRunAsync(KubernetesRequest request, CancellationToken cancellationToken)
    {
        var info = request.Info;
        if (!info.IsDryRun)
            throw new InvalidOperationException("a preview can send only dry-run requests");
        if (info.IsSecret && SecretMasker.CanPatchRevealValues(request))
            throw new KubernetesRefusalException("in a preview, a JSON patch for a Secret can use only add, remove and replace operations");
        var response = _pretended.Find(info.ObjectPath) switch
        {
            { State: PretendedState.Created } created => await ChangeAgainAsync(request, created.Response, cancellationToken),
            { State: PretendedState.Deleted } when !CanCreate(request) => await ChangeAgainAsync(request, null, cancellationToken),
            _ when IsForNewType(info) => ChangeObjectOfNewType(request),
            _ when info.Method == HttpMethod.Delete || info.Subresource == "eviction" => await DeleteAsync(request, cancellationToken),
            { State: PretendedState.Deleted } => await CreateAsync(request, cancellationToken),
            _ => await (info.Verb == "create" ? CreateAsync(request, cancellationToken) : UpdateAsync(request, cancellationToken)),
        };
        ReportProgress?.Invoke();
        HasCertainError |= !response.IsSuccess && response.StatusCode != 404 && earlier is { AreKnown: true };
        return info.IsSecret ? _masker.MaskResponse(response, keepHelmReleases: false, cancellationToken) : response;
    }

    private static KubernetesResponse CreateNotFound(KubernetesRequestInfo info) =>
        KubernetesResponse.FromError(404, $"{info.QualifiedResource} \"{info.Name}\" not found");

    private static KubernetesResponse CreateSuccess() =>
        KubernetesResponse.FromJson(201, new JsonObject { ["kind"] = "Status", ["apiVersion"] = "v1", ["status"] = "Success" });

    private static string FormatChange(KubernetesRequestInfo info, JsonObject? before, JsonObject after)
    {
        if (info.IsSecret && SecretMasker.IsHelmRelease(after))
            return "  (Helm's record of the release; not shown)\n";
        if (before?["kind"]?.ToString() == "Scale" && before["spec"] is JsonObject scale)
            scale["replicas"] ??= 0;
        var diff = KubernetesObjectDiff.Format(before, after);
        return info.Subresource is "status" or "approval" ? diff + "  (changes to the status are not shown)\n"
            : diff.Length > 0 ? diff
            : PreviewReport.UnchangedDetails;
    }

    private async Task<KubernetesResponse> ReadLiveAsync(KubernetesRequest request, CancellationToken cancellationToken)
    {
        var response = await client.SendAsync(request, cancellationToken);
        if (request is { Info: { Verb: "get", Subresource: "", ObjectPath: { } path }, Accept: DryRunEnforcer.JsonType } && response.IsSuccess)
            _lastRead = Tuple.Create(path, response);
        return response;
    }

    private async Task<KubernetesResponse> UpdateAsync(KubernetesRequest request, CancellationToken cancellationToken)
    {
        var info = request.Info;
        var livePath = info.Subresource == "scale" ? info.Path
            : info.ObjectPath ?? throw KubernetesRefusalException.ForBadRequest($"'{info}' does not specify an object name");
        for (var attempt = 1; ; attempt++)
        {
            var live = attempt == 1 && _lastRead is var (path, read) && path == livePath ? read : await client.GetAsync(livePath, cancellationToken);
            if (!live.IsSuccess && live.StatusCode != 404)
                return live;

            var (response, note) = await SendUpdateAsync(request, cancellationToken);
            if (!response.IsSuccess && live.IsSuccess)
                return await UpdateDespiteErrorAsync(request, response, cancellationToken);
            if (!response.IsSuccess)
                return await CreateDespiteErrorAsync(request, response, cancellationToken);
            if (response.ParseObject() is not { } after)
                return response;

            // Server-side apply creates a missing object.
            if (!live.IsSuccess || response.StatusCode == 201)
                return RecordCreation(request, response, after);

            // A write between the two requests would appear in the diff as the step's own change.
            var before = live.ParseObject();
            if (before.FindText("metadata", "resourceVersion") != after.FindText("metadata", "resourceVersion") && attempt < MaxAttempts)
                continue;

            await RecordUpdateAsync(request, before, after, note, cancellationToken);
            return response;
        }
    }

    private async Task RecordUpdateAsync(
        KubernetesRequest request, JsonObject? live, JsonObject tried, string note, CancellationToken cancellationToken)
    {
        var info = request.Info;
        var (before, after) = IncludePendingUpdate(request, live, tried);
        if (info.IsSecret)
            _masker.ResolvePlaceholders(before, after);
        await RememberUpdateAsync(info, before, after, cancellationToken);

        var (details, isGeneric) = await _dependents.DescribeUpdateAsync(info, before, after, cancellationToken);
        _hasUnknownEffects |= !isGeneric;
        details += Notes is null ? "" : await Notes.DescribeUpdateAsync(info, before, after, cancellationToken);
        var shown = info with { Verb = "update", Subresource = "" };
        AddDifference(request, shown, before, DryRunResultStabilizer.Stabilize(before, after), note, details);
    }

    private void AddDifference(
        KubernetesRequest request, KubernetesRequestInfo shown, JsonObject? before, JsonObject after, string note, string dependents = "")
    {
        var certain = DryRunResultStabilizer.HideAssignedValues(request, before, after);
        Report.Add(request.Info, shown, note + FormatChange(request.Info, before, certain) + dependents,
            ReferenceEquals(certain, after) ? null : note + FormatChange(request.Info, before, after) + dependents);
    }

    private async Task<KubernetesResponse> DeleteAsync(KubernetesRequest request, CancellationToken cancellationToken)
    {
        // Helm deletes the object of a hook whether it exists or not, and then watches for it to go away.
        _pretended.MarkAffected(request.Info);
        var response = await client.SendAsync(request, cancellationToken);
        // A drain would wait for a disruption budget, which may allow the eviction by then.
        var isBlocked = Notes is not null && response.StatusCode == 429 && request.Info.Subresource == "eviction";
        if (isBlocked)
            response = CreateSuccess();
        var isUntried = !response.IsSuccess && request.Info.Verb != "deletecollection" && await IsDoubtfulAsync(request, response, cancellationToken);
        if (isUntried)
            response = CreateSuccess();

        if (!response.IsSuccess)
            return response;

        var info = request.Info with { Verb = request.Info.Subresource == "eviction" ? "evict" : "delete", Subresource = "" };
        foreach (var deleted in PreviewedChange.ListDeletedNames(request.Info, response).Select(name => info with { Name = name }))
        {
            var contents = info switch
            {
                _ when isUntried => FormatUntried(EarlierStep),
                { IsNamespaceObject: true } => "  (also deletes every object in the namespace)\n",
                { QualifiedResource: PretendedTypes.DefinitionResource } when earlier is not null =>
                    await CustomObjectCounter.DescribeAsync(client, deleted, cancellationToken),
                { QualifiedResource: PretendedTypes.DefinitionResource } => "  (also deletes every object of this type)\n",
                _ when isBlocked => "Warning: a disruption budget forbids this now, so the drain would wait.\n",
                _ => "",
            };
            contents += Notes is null ? "" : await Notes.DescribeDeletionAsync(request.Info, deleted.Name, cancellationToken);
            var dependents = await _dependents.DescribeDeletionAsync(request, deleted, cancellationToken);
            Report.Add(request.Info, deleted, contents + dependents.Text, dependents.IsGeneric ? contents : null);
            _pretended.AddDeleted(deleted);
            _hasUnknownEffects |= !dependents.IsGeneric;
        }

        return response;
    }

    /// <summary>Answers a change to an object that exists, or is missing, only in this preview. The API server cannot dry-run it.</summary>
    private async Task<KubernetesResponse> ChangeAgainAsync(
        KubernetesRequest request, KubernetesResponse? pretended, CancellationToken cancellationToken)
    {
        var info = request.Info;
        if (pretended is null && (info.Method == HttpMethod.Delete || earlier is not null))
            return CreateNotFound(info);

        // Helm deletes the objects of finished hooks, and updates its record of a release as it proceeds.
        if (pretended is not null && info.Method == HttpMethod.Delete)
        {
            // An earlier command's object is deleted for good, unlike the temporary one of a hook.
            var isOwn = _pretended.OwnChanges.Any(change => change.Path == info.ObjectPath);
            Report.Add(info, info, Notes is null || isOwn ? "" : await Notes.DescribeDeletionAsync(info, info.Name, cancellationToken));
            _pretended.AddDeleted(info);
        }
        else if (pretended is not null && info.IsSecret && SecretMasker.IsHelmRelease(pretended.ParseObject()))
        {
            Report.AddWithoutEntry(info);
            if (earlier is not null && SentObjectReader.Read(request) is { } sent)
                _pretended.AddUpdated(info, UpdateCombiner.ApplyUntried(sent, pretended.ParseObject()!));
        }
        else
        {
            return earlier is not null
                ? await UpdateAsSentAsync(request, pretended!.ParseObject()!, "the object does not exist yet", cancellationToken)
                : throw new KubernetesRefusalException(
                    $"'{info}' cannot be previewed, because the same command {(pretended is null ? "deletes" : "creates")} the object first. "
                    + "Make each change in a separate step");
        }

        return pretended;
    }
}

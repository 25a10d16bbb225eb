using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Kubernetes.Proxy;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Preview;

/// <summary>
/// Sends a preview's dry runs and describes what each would change. The client believes that its changes are real, so objects that it
/// created or deleted appear that way when it reads them again. Otherwise, <c>kubectl delete</c> would wait forever.
/// </summary>
internal sealed class KubernetesPreviewRecorder(KubernetesApiClient client)
{
    /// <summary>The limit for the report. An approval must cover the whole output of a preview, which is limited to 1 MiB.</summary>
    internal const int MaxReportLength = 900_000;

    private const int MaxRememberedBytes = 32 * 1024 * 1024;
    private const int MaxAttempts = 3;

    // Sorted, because clients such as Helm send their requests concurrently.
    private readonly SortedSet<(string Path, string Text)> _changes = new(Comparer<(string Path, string Text)>.Create(
        (a, b) => string.CompareOrdinal(a.Path, b.Path) is var order and not 0 ? order : string.CompareOrdinal(a.Text, b.Text)));

    // By object path. Null means that the object was deleted.
    private readonly ConcurrentDictionary<string, KubernetesResponse?> _pretendedObjects = new(StringComparer.Ordinal);
    private int _reportLength;
    private long _rememberedBytes;

    internal bool HasChanges => _reportLength > 0;

    /// <summary>Returns the text for approvers. Call this after the proxy has stopped.</summary>
    internal string CreateReport() => HasChanges
        ? string.Join('\n', _changes.Select(change => change.Text))
        : "No changes: the command did not try to change the cluster.\n";

    /// <summary>Returns whether a read must go through <see cref="ReadAsync"/> instead of being streamed.</summary>
    internal bool HandlesRead(KubernetesRequestInfo request) =>
        request.IsSecret || (request is { Verb: "get", Subresource: "" } && _pretendedObjects.ContainsKey(request.ObjectPath ?? ""));

    internal async Task<KubernetesResponse> ReadAsync(KubernetesRequest request, CancellationToken cancellationToken)
    {
        var info = request.Info;
        var response = info.Verb == "get" && _pretendedObjects.TryGetValue(info.ObjectPath!, out var pretended)
            ? pretended is null ? CreateNotFound(info) : pretended with { StatusCode = 200 }
            : await client.SendAsync(request with { Body = default }, cancellationToken);
        return info.IsSecret ? SecretMasker.MaskResponse(response, KubernetesAccessRules.IsHelmRead(info)) : response;
    }

    /// <summary>Sends a dry run, records its effect and returns the response for the client.</summary>
    internal async Task<KubernetesResponse> RecordDryRunAsync(KubernetesRequest request, CancellationToken cancellationToken)
    {
        var info = request.Info;
        if (!info.IsDryRun)
            throw new InvalidOperationException("a preview can send only dry-run requests");
        if (info.IsSecret)
            SecretMasker.CheckPatch(request);
        var response = info.ObjectPath is { } path && _pretendedObjects.TryGetValue(path, out var pretended) ? ChangeAgain(info, pretended)
            : info.Method == HttpMethod.Delete || info.Subresource == "eviction" ? await DeleteAsync(request, cancellationToken)
            : info.Verb == "create" ? await CreateAsync(request, cancellationToken)
            : await UpdateAsync(request, cancellationToken);
        return info.IsSecret ? SecretMasker.MaskResponse(response, keepHelmReleases: false) : response;
    }

    private static KubernetesResponse CreateNotFound(KubernetesRequestInfo info) =>
        KubernetesResponse.FromError(404, $"{info.QualifiedResource} \"{info.Name}\" not found");

    private static string? GetMetadata(JsonNode? item, string field) => (item?["metadata"] as JsonObject)?[field]?.ToString();

    private static string FormatChange(KubernetesRequestInfo info, JsonObject? before, JsonObject after)
    {
        if (info.IsSecret && SecretMasker.IsHelmRelease(after))
            return "  (Helm's record of the release; not shown)\n";
        if (before?["kind"]?.ToString() == "Scale" && before["spec"] is JsonObject scale)
            scale["replicas"] ??= 0;
        var diff = KubernetesObjectDiff.Format(before, after);
        return info.Subresource is "status" or "approval" ? diff + "  (changes to the status are not shown)\n" : diff.Length > 0 ? diff : "  (no change)\n";
    }

    private async Task<KubernetesResponse> UpdateAsync(KubernetesRequest request, CancellationToken cancellationToken)
    {
        var info = request.Info;
        var livePath = info.Subresource == "scale" ? info.Path : info.ObjectPath ?? throw KubernetesRefusalException.ForBadRequest($"'{info}' does not specify an object name");
        for (var attempt = 1; ; attempt++)
        {
            var live = await client.GetAsync(livePath, cancellationToken);
            if (!live.IsSuccess && live.StatusCode != 404)
                return live;
            var response = await client.SendAsync(request, cancellationToken);
            if (!response.IsSuccess || response.ParseObject() is not { } after)
                return response.IsSuccess ? response : CreateInNewNamespace(request) ?? response;
            // Server-side apply creates a missing object.
            if (!live.IsSuccess)
                return RecordCreation(info, response, after);
            // A write between the two requests would appear in the diff as the step's own change.
            var before = live.ParseObject();
            if (GetMetadata(before, "resourceVersion") != GetMetadata(after, "resourceVersion") && attempt < MaxAttempts)
                continue;
            AddChange(info with { Verb = "update", Subresource = "" }, FormatChange(info, before, DryRunResultStabilizer.Stabilize(before, after)));
            return response;
        }
    }

    private async Task<KubernetesResponse> CreateAsync(KubernetesRequest request, CancellationToken cancellationToken)
    {
        var response = await client.SendAsync(request, cancellationToken);
        if (response.IsSuccess)
            return response.ParseObject() is { } created ? RecordCreation(request.Info, response, created) : response;
        return CreateInNewNamespace(request) ?? response;
    }

    /// <summary>
    /// Records an object in a namespace that the same command creates. The API server rejects its dry run, so the object is shown as it was
    /// sent. Returns null if the namespace is not new.
    /// </summary>
    private KubernetesResponse? CreateInNewNamespace(KubernetesRequest request)
    {
        var info = request.Info;
        if (info.IsNamespaceObject || _pretendedObjects.GetValueOrDefault("/api/v1/namespaces/" + info.Namespace) is null)
            return null;
        var isCreation = info.Subresource.Length == 0 && (info.Verb == "create" || request.ContentType == "application/apply-patch+yaml");
        if (!isCreation || DryRunEnforcer.ParseJson(request.Body) is not JsonObject sent || sent["metadata"] is not JsonObject)
        {
            throw new KubernetesRefusalException($"'{info}' cannot be previewed, because the namespace does not exist yet. "
                + "Create the namespace in an earlier step");
        }

        if (info.IsSecret)
            sent["kind"] = "Secret";
        return RecordCreation(info, KubernetesResponse.FromJson(201, sent), sent, "  (not validated, because the namespace does not exist yet)\n");
    }

    private KubernetesResponse RecordCreation(KubernetesRequestInfo info, KubernetesResponse response, JsonObject created, string note = "")
    {
        var stable = DryRunResultStabilizer.Stabilize(null, created);
        AddChange(info with { Verb = "create", Name = GetMetadata(stable, "name") ?? "" }, note + FormatChange(info, null, stable));
        if ((info with { Name = GetMetadata(created, "name") ?? "" }).ObjectPath is { } path && (_rememberedBytes += response.Body.Length) <= MaxRememberedBytes)
            _pretendedObjects[path] = response;
        return response;
    }

    private async Task<KubernetesResponse> DeleteAsync(KubernetesRequest request, CancellationToken cancellationToken)
    {
        var response = await client.SendAsync(request, cancellationToken);
        if (!response.IsSuccess)
            return response;
        var info = request.Info with { Verb = request.Info.Subresource == "eviction" ? "evict" : "delete", Subresource = "" };
        var names = request.Info.Verb != "deletecollection" ? [info.Name]
            : (response.ParseObject()?["items"] as JsonArray)?.Select(item => GetMetadata(item, "name") ?? "") ?? [""];
        foreach (var deleted in names.Select(name => info with { Name = name }))
        {
            AddChange(deleted, info switch
            {
                { IsNamespaceObject: true } => "  (also deletes every object in the namespace)\n",
                { QualifiedResource: "customresourcedefinitions.apiextensions.k8s.io" } => "  (also deletes every object of this type)\n",
                _ => "",
            });
            _pretendedObjects[deleted.ObjectPath ?? deleted.CollectionPath] = null;
        }

        return response;
    }

    /// <summary>Answers a change to an object that exists, or is missing, only in this preview. The API server cannot dry-run it.</summary>
    private KubernetesResponse ChangeAgain(KubernetesRequestInfo info, KubernetesResponse? pretended)
    {
        if (pretended is null && info.Method == HttpMethod.Delete)
            return CreateNotFound(info);
        if (pretended is null || !(info.Method == HttpMethod.Delete || (info.IsSecret && SecretMasker.IsHelmRelease(pretended.ParseObject()))))
        {
            throw new KubernetesRefusalException($"'{info}' cannot be previewed, because the same command {(pretended is null ? "deletes" : "creates")} "
                + "the object first. Make each change in a separate step");
        }

        // Helm updates its record of a release as it proceeds, and deletes the objects of finished hooks.
        if (info.Method == HttpMethod.Delete)
        {
            AddChange(info, "");
            _pretendedObjects[info.ObjectPath!] = null;
        }

        return pretended with { StatusCode = 200 };
    }

    private void AddChange(KubernetesRequestInfo info, string details)
    {
        var text = $"{string.Concat(info.ToString().Select(character => char.IsControl(character) ? '?' : character))}\n{details}";
        if (_reportLength + text.Length > MaxReportLength)
            throw new KubernetesRefusalException($"the preview is longer than {MaxReportLength} characters. Split the change into several steps");
        if (_changes.Add((info.ObjectPath ?? info.CollectionPath, text)))
            _reportLength += text.Length + 1;
    }
}

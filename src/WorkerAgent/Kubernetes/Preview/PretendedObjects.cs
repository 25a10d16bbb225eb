using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Preview;

/// <summary>
/// The objects that exist, or are missing, only in a preview. The client believes that its changes are real, so its later reads must show
/// them. Otherwise, <c>kubectl delete</c> would wait forever for an object to go away, and Helm for a hook to finish.
/// </summary>
/// <param name="showsUpdates">Whether later reads show updates too. Otherwise, they show only creations and deletions.</param>
internal sealed class PretendedObjects(bool showsUpdates)
{
    private const int MaxRememberedBytes = 32 * 1024 * 1024;

    // By object path: what reads show, and what this command itself has changed.
    private readonly ConcurrentDictionary<string, PretendedObject> _objects = new(StringComparer.Ordinal);
    private readonly Dictionary<string, PretendedObject> _own = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, bool> _affectedResources = new(StringComparer.Ordinal);
    private long _rememberedBytes;

    internal IReadOnlyCollection<PretendedObject> OwnChanges => _own.Values;

    internal bool HasForgottenObjects => _rememberedBytes > MaxRememberedBytes;

    /// <summary>Returns whether the preview has created or deleted an object of the requested type, or has tried to delete one.</summary>
    internal bool Affects(KubernetesRequestInfo request) => _affectedResources.ContainsKey(request.QualifiedResource);

    internal void MarkAffected(KubernetesRequestInfo request) => _affectedResources[request.QualifiedResource] = true;

    internal PretendedObject? Find(string? path) => _objects.GetValueOrDefault(path ?? "");

    /// <summary>Adds the change of an earlier command.</summary>
    internal void Inherit(PretendedObject change)
    {
        MarkAffected(change.Target);
        _objects[change.Path] = change;
    }

    /// <summary>Returns the objects that the preview has created and that an object in the namespace can refer to.</summary>
    internal IEnumerable<KubernetesRequestInfo> ListCreated(string namespaceName) => _objects.Values
        .Where(entry => entry.State == PretendedState.Created && (entry.Target.Namespace.Length == 0 || entry.Target.Namespace == namespaceName))
        .Select(entry => entry.Target);

    internal void AddDeleted(KubernetesRequestInfo target) => Add(new(target, PretendedState.Deleted, null));

    internal void AddUpdated(KubernetesRequestInfo target, JsonObject updated) =>
        Add(new(target, Find(target.ObjectPath)?.State ?? PretendedState.Updated, KubernetesResponse.FromJson(200, updated)));

    internal void AddCreated(KubernetesRequestInfo target, JsonObject created)
    {
        created = created.DeepClone().AsObject();
        if (CreateFinalStatus(target, created) is { } status)
            created["status"] = status;
        MarkAffected(target);
        if (target.ObjectPath is not null)
            Add(new(target, PretendedState.Created, KubernetesResponse.FromJson(200, created)));
    }

    /// <summary>Applies the changes to one page of a list or a table.</summary>
    internal KubernetesResponse ApplyToList(KubernetesRequestInfo request, KubernetesResponse response)
    {
        if (!response.IsSuccess || response.ParseObject() is not { } list)
            return response;
        var isTable = list.FindText("kind") == "Table";
        var items = (list[isTable ? "rows" : "items"] ??= new JsonArray()).AsArray();
        items.RemoveAll(item => (isTable ? item.Find("object") : item).Find("metadata") is { } metadata && _objects.ContainsKey(
            (request with { Namespace = metadata.FindText("namespace") ?? "", Name = metadata.FindText("name") ?? "" }).ObjectPath ?? ""));
        foreach (var created in request.GetParameter("continue") is { Length: > 0 } ? [] : SelectCreated(request))
            items.Add(isTable ? CreateRow(list, created) : created);
        return response with { Body = Encoding.UTF8.GetBytes(list.ToJsonString()) };
    }

    /// <summary>Returns the status that a client waits for before it continues, or null if there is none.</summary>
    private static JsonObject? CreateFinalStatus(KubernetesRequestInfo target, JsonObject created) => target.QualifiedResource switch
    {
        "jobs.batch" => new() { ["conditions"] = CreateConditions("Complete") },
        "pods" when created.Find("metadata", "annotations", "helm.sh/hook") is not null => new() { ["phase"] = "Succeeded" },
        PretendedTypes.DefinitionResource => new()
        {
            ["conditions"] = CreateConditions("NamesAccepted", "Established"),
            ["acceptedNames"] = created.Find("spec", "names")?.DeepClone(),
        },
        _ => null,
    };

    private static JsonArray CreateConditions(params string[] types) => [.. types.Select(type => new JsonObject { ["type"] = type, ["status"] = "True" })];

    private static JsonObject CreateRow(JsonObject table, JsonObject created) => new()
    {
        ["cells"] = new JsonArray([.. (table["columnDefinitions"] as JsonArray ?? [])
            .Select(column => (JsonNode?)(column.FindText("format") == "name" ? created.FindText("metadata", "name") : "<unknown>"))]),
        ["object"] = created,
    };

    private void Add(PretendedObject change)
    {
        _rememberedBytes += change.Response?.Body.Length ?? 0;
        if (change.Response is not null && HasForgottenObjects)
            return;

        _own[change.Path] = change;
        if (showsUpdates || change.State != PretendedState.Updated)
            Inherit(change);
    }

    // Helm's new record of a release would be outdated without its later updates.
    private IEnumerable<JsonObject> SelectCreated(KubernetesRequestInfo request) => _objects.OrderBy(pair => pair.Key, StringComparer.Ordinal)
        .Where(pair => (request.Namespace.Length == 0 ? pair.Value.Target with { Namespace = "" } : pair.Value.Target).CollectionPath
            == request.CollectionPath)
        .Select(pair => pair.Value.Response?.ParseObject()).OfType<JsonObject>()
        .Where(created => (showsUpdates || !SecretMasker.IsHelmRelease(created)) && ObjectSelector.IsSelected(request, created));
}

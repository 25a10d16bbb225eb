using System.Text.Json.Nodes;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Kubernetes.Dependents;
using Cavra.Actors.WorkerAgent.Kubernetes.Helm;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Preview;

/// <summary>Fields that a server-side apply can change only with <c>--force-conflicts</c>.</summary>
/// <param name="Release">The Helm release as <c>NAMESPACE/NAME</c>, or null.</param>
/// <param name="IsCertain">Whether no earlier change can remove the conflict.</param>
internal sealed record FieldConflict(string Subject, string Fields, string? Release, bool IsCertain);

// Shows where the objects of a Helm release or a server-side apply have changes that were made by hand.
internal sealed partial class KubernetesPreviewRecorder
{
    private const int MaxConflictFields = 5;

    private string? _release;

    /// <summary>Whether a field conflict is shown with the result of forcing it, instead of ending the dry run.</summary>
    internal bool TriesForce { get; init; }

    internal List<FieldConflict> Conflicts { get; } = [];

    private static string? FindConflictingFields(KubernetesResponse response)
    {
        var causes = response.StatusCode == 409 ? response.ParseObject().Find("details", "causes") as JsonArray : null;
        var fields = (causes ?? []).Where(cause => cause.FindText("reason") == "FieldManagerConflict").Select(cause => $"{cause.FindText("field")}")
            .Order(StringComparer.Ordinal).ToList();
        var text = string.Join(", ", fields.Take(MaxConflictFields)) + (fields.Count > MaxConflictFields ? " and more" : "");
        return fields.Count == 0 ? null : text.ReplaceLineEndings(" ");
    }

    /// <summary>Returns the response, and the warning if it is that of a forced request.</summary>
    private async Task<(KubernetesResponse Response, string Note)> SendUpdateAsync(KubernetesRequest request, CancellationToken cancellationToken)
    {
        var info = request.Info;
        var response = await client.SendAsync(request, cancellationToken);
        if (!TriesForce || FindConflictingFields(response) is not { } fields)
            return (response, "");

        var forced = await client.SendAsync(request with { Info = info.WithParameter("force", "true") }, cancellationToken);
        if (!forced.IsSuccess)
            return (forced, "");

        var isCertain = earlier?.MayRemove(info, response) != true && !Changes.Any(change => change.Path == info.ObjectPath);
        Conflicts.Add(new(new Dependent(info, []).ToString(), fields, request.IsFromHelm ? _release : null, isCertain));
        return (forced, $"Warning: another user or process has set {fields}, which only --force-conflicts overwrites.\n");
    }

    /// <summary>Helm records a new revision before it changes any object. Returns the warnings about the deployed revision.</summary>
    private async Task<string> DescribeReleaseAsync(KubernetesRequest request, JsonObject created, CancellationToken cancellationToken)
    {
        if (!request.Info.IsSecret || !request.IsFromHelm || !SecretMasker.IsHelmRelease(created))
            return "";

        _release = $"{request.Info.Namespace}/{created.FindText("metadata", "labels", "name")}";
        if (Notes is null)
            return "";

        var drifts = await new HelmDriftFinder(client, cluster).FindAsync(created, cancellationToken);
        drifts.RemoveAll(drift => _pretended.Find(drift.Address.ObjectPath) is not null);
        drifts.ForEach(drift => Notes.Findings.AddLoss(drift.Loss));
        return string.Concat(drifts.Select(drift => drift.FormatWarning()));
    }
}

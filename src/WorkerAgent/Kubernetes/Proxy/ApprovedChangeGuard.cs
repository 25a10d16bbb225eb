using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Kubernetes.Preview;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Proxy;

/// <summary>
/// Limits a step to the verbs and objects of its approved preview. A request can be repeated, because clients retry after conflicts. The
/// exception is a generated name, for which each request creates another object.
/// </summary>
internal sealed class ApprovedChangeGuard(IEnumerable<PreviewedChange> approved, KubernetesApiClient client, KubernetesApiInspector inspector)
{
    private readonly Dictionary<PreviewedChange, int> _remaining = approved.CountBy(change => change).ToDictionary();

    /// <summary>The first refusal, or null if the step has stayed within its preview.</summary>
    internal KubernetesRefusalException? FirstRefusal { get; private set; }

    /// <summary>Creates the refusal of a request that the preview did not show.</summary>
    internal KubernetesRefusalException Refuse(KubernetesRequestInfo request)
    {
        var refusal = new KubernetesRefusalException($"'{request}' is not in the step's approved preview. If it depends on an earlier change of "
            + "the same command, or on something that a preview cannot access, move it to a separate step");
        FirstRefusal ??= refusal;
        return refusal;
    }

    /// <summary>Sends a mutating request if the preview showed it. The caller passes one request at a time.</summary>
    /// <exception cref="KubernetesRefusalException">The preview did not show the request.</exception>
    internal async Task<KubernetesResponse> SendAsync(
        KubernetesRequest request, Func<KubernetesRequest, Task<KubernetesResponse>> send, CancellationToken cancellationToken)
    {
        var info = request.Info;
        var name = info is { Verb: "create", Name: "" } ? ReadCreatedName(request) : info.Name;
        if (name.Length > 0 && IsApproved(info, name))
            return await SendApprovedAsync(request, name, send);

        // A dry run shows which objects the API server would change. If it is rejected, the request was not a change in the preview either,
        // such as the deletion of a missing object, and the client needs the same error.
        var dryRun = await DryRunAsync(request, cancellationToken);
        if (!dryRun.IsSuccess)
            return dryRun;
        if (info.Verb == "deletecollection")
            return await DeleteCollectionAsync(request, dryRun, send);
        if (info is { Verb: "create", Name: "" } && dryRun.ParseObject() is { } created)
            name = DryRunResultStabilizer.Stabilize(null, created).FindText("metadata", "name") ?? "";
        return IsApproved(info, name) ? await SendApprovedAsync(request, name, send) : throw Refuse(info with { Name = name });
    }

    /// <summary>Returns the name in a JSON body, which saves a dry run, or an empty string.</summary>
    private static string ReadCreatedName(KubernetesRequest request)
    {
        var metadata = request.ContentType == DryRunEnforcer.JsonType ? DryRunEnforcer.ParseJson(request.Body).Find("metadata") : null;
        return metadata.FindText("name") ?? "";
    }

    private bool IsApproved(KubernetesRequestInfo request, string name) => _remaining.GetValueOrDefault(PreviewedChange.For(request, name)) > 0;

    private async Task<KubernetesResponse> SendApprovedAsync(
        KubernetesRequest request, string name, Func<KubernetesRequest, Task<KubernetesResponse>> send)
    {
        var change = PreviewedChange.For(request.Info, name);
        if (!change.HasGeneratedName)
            return await send(request);
        // Count the request unless it was certainly not applied.
        _remaining[change]--;
        var response = await send(request);
        if (response.StatusCode is >= 400 and < 500)
            _remaining[change]++;
        return response;
    }

    private async Task<KubernetesResponse> DryRunAsync(KubernetesRequest request, CancellationToken cancellationToken)
    {
        if (!KubernetesAccessRules.SupportsDryRun(request.Info))
            throw Refuse(request.Info);
        try
        {
            await inspector.EnsureDryRunIsHonoredAsync(request.Info, cancellationToken);
        }
        catch (KubernetesRefusalException)
        {
            throw Refuse(request.Info);
        }

        return await client.SendAsync(DryRunEnforcer.Normalize(request, force: true), cancellationToken);
    }

    /// <summary>Sends one request per object, so that an object that starts to match in the meantime is not deleted.</summary>
    private async Task<KubernetesResponse> DeleteCollectionAsync(
        KubernetesRequest request, KubernetesResponse dryRun, Func<KubernetesRequest, Task<KubernetesResponse>> send)
    {
        var info = request.Info;
        var names = PreviewedChange.ListDeletedNames(info, dryRun).ToList();
        if (names.Find(name => !IsApproved(info, name)) is { } unapproved)
            throw Refuse(info with { Verb = "delete", Name = unapproved });
        if (names is [""])
            return await send(request);
        var others = info.GetParameter("fieldSelector") is { Length: > 0 } selector ? selector + "," : "";
        foreach (var name in names)
        {
            var escaped = string.Concat(name.Select(character => character is '\\' or ',' or '=' ? $"\\{character}" : $"{character}"));
            var response = await send(request with { Info = info.WithParameter("fieldSelector", $"{others}metadata.name={escaped}") });
            if (!response.IsSuccess)
                return response;
        }

        return dryRun;
    }
}

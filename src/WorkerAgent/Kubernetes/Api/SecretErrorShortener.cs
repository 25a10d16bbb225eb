using System.Text.Json.Nodes;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Api;

/// <summary>Shortens errors about Secrets. The API server's message about an invalid patch quotes the whole patched object.</summary>
internal static class SecretErrorShortener
{
    private const int MaxCauses = 10;

    /// <summary>Returns an error that has only the affected fields and well-known causes. Returns any other response unchanged.</summary>
    internal static KubernetesResponse Shorten(KubernetesResponse response)
    {
        if (response.StatusCode is < 400 or 401 or 403 or 404 or 409 or 429)
            return response;
        var status = response.ParseObject();
        var causes = (status.Find("details", "causes") as JsonArray ?? []).Select(cause => $"{cause.FindText("field")}: {cause.FindText("reason")}")
            .Concat(KnownCauseRegex.Matches(status.FindText("message") ?? "").Select(match => match.Value)).Take(MaxCauses).ToList();
        var error = KubernetesResponse.FromError(response.StatusCode,
            $"the request for the Secret failed{(causes.Count == 0 ? "" : $" ({string.Join(", ", causes)})")}. "
            + "Cavra omits the API server's full message, because it can contain the Secret's values").ParseObject()!;
        // Clients decide from the reason whether to retry.
        if (status.FindText("reason") is { } reason)
            error["reason"] = reason;
        return KubernetesResponse.FromJson(response.StatusCode, error) with { Headers = response.Headers };
    }

    private static BoundedRegex KnownCauseRegex => field ??= new(
        """illegal base64 data|field is immutable|unknown field "[\w.]+"|^admission webhook "[\w.-]+" denied the request""",
        limitMs: 2000);
}

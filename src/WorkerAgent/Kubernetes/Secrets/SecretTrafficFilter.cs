using System.Text.Json.Nodes;
using Cavra.Actors.Redaction;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Kubernetes.Preview;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Secrets;

/// <summary>
/// Sees every Secret that passes between a step and its cluster. It gives the values to the step's redactor before the step can print them,
/// and withholds the cluster's own credential.
/// </summary>
internal sealed class SecretTrafficFilter(KubernetesSession session, Redactor redactor)
{
    private const string OwnCredential = "contains the credential with which Cavra connects to the cluster";

    /// <summary>Checks a request that changes a Secret.</summary>
    /// <exception cref="KubernetesRefusalException">The request would expose or overwrite the cluster's credential.</exception>
    internal async Task InspectRequestAsync(KubernetesRequest request, CancellationToken cancellationToken)
    {
        if (OwnCredentialGuard.ContainsPlaceholder(request.Body.Span))
            throw new KubernetesRefusalException($"'{request.Info}' would store the placeholder for the cluster's own credential. Leave that Secret out");
        // Helm writes a new record of the release several times, and never prints it.
        var values = SecretValueReader.ReadRequest(request, cancellationToken);
        Observe(values.Where(value => !(request.IsFromHelm && value.Key == HelmReleaseReader.ReleaseKey)));
        if (SecretMasker.CanPatchRevealValues(request) && request.Info.ObjectPath is { } path)
        {
            var live = await session.Client.GetAsync(path, cancellationToken);
            if (!live.IsSuccess && live.StatusCode != 404)
                throw new KubernetesRefusalException($"Cavra must read a Secret before a JSON patch copies or tests its values: {live.GetErrorMessage()}");
            if (live.ParseObject() is { } secret && session.OwnCredential.TryWithhold(secret))
                throw new KubernetesRefusalException($"'{request.Info}' is not allowed, because the Secret {OwnCredential}");
        }
    }

    /// <summary>Returns the response that the step may receive for a request about Secrets.</summary>
    /// <exception cref="KubernetesRefusalException">The step asked for the Secret with the cluster's credential.</exception>
    internal KubernetesResponse FilterResponse(KubernetesRequest request, KubernetesResponse response, CancellationToken cancellationToken)
    {
        if (response.Body.IsEmpty || !response.IsSuccess)
            return response;
        var body = response.ParseObject()
            ?? throw new KubernetesRefusalException($"the response to '{request.Info}' is not JSON, so Cavra cannot mask its values", 503);
        if (!Filter(request, body, cancellationToken))
            return response;
        return request.Info.Verb == "get"
            ? throw new KubernetesRefusalException($"a step cannot read Secret {request.Info.Namespace}/{request.Info.Name}, because it {OwnCredential}")
            : response with
            {
                Body = Encoding.UTF8.GetBytes(body.ToJsonString()),
                Headers = response.Headers.Add(new("Warning", $"299 - \"Cavra withheld a Secret value that {OwnCredential}\"")),
            };
    }

    /// <summary>Returns the line that the step may receive for one event of a watch.</summary>
    /// <exception cref="IOException">The line is not JSON.</exception>
    internal string FilterEvent(KubernetesRequest request, string line, CancellationToken cancellationToken)
    {
        var body = new KubernetesResponse(200, Encoding.UTF8.GetBytes(line)).ParseObject()
            ?? throw new IOException("an event about a Secret is not JSON, so Cavra cannot mask its values");
        return Filter(request, body, cancellationToken) ? body.ToJsonString() : line;
    }

    /// <summary>Masks the token in the response to a token request.</summary>
    internal void ObserveToken(KubernetesResponse response) =>
        redactor.AddObservedValue("token", Encoding.UTF8.GetBytes(response.ParseObject().FindText("status", "token") ?? ""));

    /// <summary>Returns whether the body was changed.</summary>
    private bool Filter(KubernetesRequest request, JsonObject body, CancellationToken cancellationToken)
    {
        var isChanged = false;
        // `helm list` reads every release, but prints none of their contents.
        var isHelmList = request.Info.Verb == "list" && request.Info.GetParameter("labelSelector")?.Contains("name=", StringComparison.Ordinal) != true;
        foreach (var secret in body.EnumerateObjects())
        {
            isChanged |= session.OwnCredential.TryWithhold(secret);
            var isRelease = SecretMasker.IsHelmRelease(secret);
            if (isRelease && !(request.IsFromHelm && isHelmList))
                Observe(HelmReleaseReader.ReadSecretValues(secret, cancellationToken));
            if (!(isRelease && request.IsFromHelm))
                Observe(SecretValueReader.ReadObject(secret));
        }

        return isChanged;
    }

    private void Observe(IEnumerable<SecretValue> values)
    {
        foreach (var (key, bytes) in values.Where(value => !SecretMasker.IsPlaceholder(value.Bytes)))
            redactor.AddObservedValue(key, bytes);
    }
}

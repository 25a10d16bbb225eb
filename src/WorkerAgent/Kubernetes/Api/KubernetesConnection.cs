namespace Cavra.Actors.WorkerAgent.Kubernetes.Api;

/// <summary>The address of an API server and the credential for it.</summary>
internal sealed record KubernetesConnection(Uri Server)
{
    /// <summary>The address to connect to. If null, the host of <see cref="Server"/> is resolved for each connection.</summary>
    internal System.Net.IPAddress? Address { get; init; }

    /// <summary>The PEM certificates to trust. If null, the worker's system trust store is used.</summary>
    internal string? CaPem { get; init; }

    /// <summary>The name to expect in the server's certificate, if it differs from the host of <see cref="Server"/>.</summary>
    internal string? TlsServerName { get; init; }

    /// <summary>Returns the current bearer token. Null if the credential is a client certificate.</summary>
    internal Func<string>? GetToken { get; init; }

    internal string? ClientCertificatePem { get; init; }

    internal string? ClientKeyPem { get; init; }

    /// <summary>Returns only the address, so that the credential is never printed.</summary>
    public override string ToString() => Server.GetLeftPart(UriPartial.Path).TrimEnd('/');
}

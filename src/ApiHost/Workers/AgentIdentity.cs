using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Workers;

/// <summary>The identity of a connection to the worker port.</summary>
internal sealed record AgentIdentity : WorkerIdentity
{
    private AgentIdentity(WorkerIdentity identity)
        : base(identity)
    {
    }

    /// <summary>Returns the identity from the connection's client certificate. The result is cached for the request.</summary>
    public static AgentIdentity Of(HttpContext context)
    {
        if (context.Features.Get<AgentIdentity>() is { } known)
            return known;
        var certificate = context.Connection.ClientCertificate
            ?? throw new InvalidOperationException("the TLS handshake on the worker port accepted a client without a certificate");
        var subject = WorkerCertificate.Read(certificate)
            ?? throw new InvalidOperationException("the TLS handshake on the worker port accepted a certificate without a name");
        var made = new AgentIdentity(FromCertificate(certificate, subject.WorkerId, subject.Tenant));
        context.Features.Set(made);
        context.RequestServices.GetRequiredService<IWorkerCertificateWatch>().Seen(subject.WorkerId, certificate);
        return made;
    }

    /// <summary>
    /// Returns true if the worker ID from the path or body is absent or matches the certificate. Otherwise, writes a 403 response and
    /// returns false.
    /// </summary>
    public async ValueTask<bool> IsOwn(HttpContext context, string? named)
    {
        if (named is null || named == Worker.Value) return true;
        await ProblemAnswer.Write(context, ApiError.WorkerMismatch, $"The certificate belongs to worker '{Worker}'.");
        return false;
    }
}

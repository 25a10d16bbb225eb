using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Workers;

/// <summary>The identity of a connection to the worker port.</summary>
internal sealed record WorkerConnectionIdentity : WorkerIdentity
{
    private WorkerConnectionIdentity(WorkerIdentity identity)
        : base(identity)
    {
    }

    /// <summary>Returns the identity from the connection's client certificate. The result is cached for the request.</summary>
    public static WorkerConnectionIdentity FromHttpContext(HttpContext context)
    {
        if (context.Features.Get<WorkerConnectionIdentity>() is { } cached)
            return cached;
        var certificate = context.Connection.ClientCertificate
            ?? throw new InvalidOperationException("the TLS handshake on the worker port accepted a client without a certificate");
        var subject = WorkerCertificateSubject.FromCertificate(certificate)
            ?? throw new InvalidOperationException("the TLS handshake on the worker port accepted a certificate without a name");
        var identity = new WorkerConnectionIdentity(
            FromCertificate(certificate, subject.WorkerId, subject.Tenant, subject.Environments, subject.Policy));
        context.Features.Set(identity);
        context.RequestServices.GetRequiredService<IWorkerCertificateMonitor>().RecordCertificate(subject.WorkerId, certificate);
        return identity;
    }

    /// <summary>
    /// Returns true if the worker ID from the path or body is absent or matches the certificate, whose key is not retired. Otherwise,
    /// writes a 403 response and returns false.
    /// </summary>
    public async ValueTask<bool> ValidateIdOrWriteProblemAsync(HttpContext context, string? workerId)
    {
        if (workerId is null || workerId == Worker.Value)
            return await ValidateKeyOrWriteProblemAsync(context, context.WebSockets.IsWebSocketRequest);
        await ProblemResponseWriter.WriteAsync(context, ApiError.WorkerMismatch, $"The certificate belongs to worker '{Worker}'.");
        return false;
    }

    public async ValueTask<bool> ValidateKeyOrWriteProblemAsync(HttpContext context, bool opensChannel)
    {
        if (await context.RequestServices.GetRequiredService<RetiredKeyChecker>().FindRefusalAsync(this, opensChannel) is not { } refusal)
            return true;
        await ProblemResponseWriter.WriteAsync(context, ApiError.WorkerMismatch, refusal.Detail);
        return false;
    }
}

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

    public static ValueTask<WorkerConnectionIdentity?> BindAsync(HttpContext context) => new(FromHttpContext(context));

    /// <summary>Refuses a request whose path names another worker than its certificate, or whose key is retired.</summary>
    public static ValueTask<Refusal?> CheckRequestAsync(HttpContext context)
    {
        var identity = FromHttpContext(context);
        if (identity.CheckName(context.Request.RouteValues["worker_id"] as string) is { } mismatch) return new(mismatch);
        return identity.CheckKeyAsync(context, opensChannel: context.WebSockets.IsWebSocketRequest);
    }

    /// <summary>Refuses a worker ID that is present and differs from the certificate's.</summary>
    public Refusal? CheckName(string? workerId) => workerId is null || workerId == Worker.Value
        ? null
        : Refusal.Create(ApiError.WorkerMismatch, $"The certificate belongs to worker '{Worker}'.");

    public ValueTask<Refusal?> CheckKeyAsync(HttpContext context, bool opensChannel) =>
        context.RequestServices.GetRequiredService<RetiredKeyChecker>().FindRefusalAsync(this, opensChannel);
}

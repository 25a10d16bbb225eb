using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Identity;
using Cavra.Actors.Installation.Keys;
using Cavra.Actors.Queries;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Application.Workers;

/// <summary>Issues a worker's certificates: the first one for a join token, and later ones for the current certificate.</summary>
public sealed class WorkerCertificateIssuer(IWorkerKeyStore keys, WorkerGrainClientFactory clients, IAuditLog audit, TimeProvider time)
{
    /// <summary>Signs the key of a peer whose certificate is a join token. Without a key, the token is checked and stays unused.</summary>
    public async Task<EditResult<WorkerCertificateAnswer>> JoinAsync(
        WorkerCertificateAuthority authority, WorkerPeer peer, byte[]? publicKey, bool replace, CancellationToken cancellationToken)
    {
        if (WorkerJoinGrant.FromCertificate(peer.Certificate) is not { } grant || peer.HasExpired)
            return Refuse(ApiError.JoinTokenInvalid, "The client certificate is not a current join token.");

        var id = WorkerJoinToken.GetId(peer.Certificate);
        // The API records its own tokens when it issues them, so this entry is written only for those made from the data directory.
        var issued = CreateAuditEntry(
            peer, Actor.ForSystem(new(grant.Tenant)), "worker.token", grant.WorkerId, $"token {id}, issued on the server, {grant.Describe()}");
        await keys.RecordTokenAsync(id, issued, cancellationToken);
        if (publicKey is null) return new(new WorkerCertificateAnswer(null, Connected: false));
        return await UseTokenAsync(authority, peer, grant, publicKey, replace, cancellationToken);
    }

    /// <summary>Signs the subject and key of the peer's current certificate again.</summary>
    public async Task<EditResult<WorkerCertificateAnswer>> RenewAsync(
        WorkerCertificateAuthority authority, WorkerPeer peer, WorkerIdentity identity, CancellationToken cancellationToken)
    {
        var workerId = identity.Worker.Value;
        var key = identity.CertificateKey;
        if (await keys.IsKeyRetiredAsync(workerId, key, cancellationToken))
            return Refuse(ApiError.WorkerMismatch, $"An admin unregistered {workerId}, so its certificate is not renewed. Join again with a new token.");

        using var publicKey = peer.Certificate.GetECDsaPublicKey();
        if (publicKey is null || peer.HasExpired || await keys.FindRegisteredKeyAsync(workerId, cancellationToken) != key)
            return new(null, WorkerRefusals.NotRegistered);

        var entry = CreateAuditEntry(peer, identity.Actor, "worker.renew", workerId, $"public key SHA-256 {key}");
        await audit.WriteEntryAsync(entry, cancellationToken);
        var certificate = authority.SignClientKey(peer.Certificate.SubjectName, publicKey, peer.CertificateTime);
        return new(new WorkerCertificateAnswer(certificate, Connected: true));
    }

    private async Task<EditResult<WorkerCertificateAnswer>> UseTokenAsync(
        WorkerCertificateAuthority authority, WorkerPeer peer, WorkerJoinGrant grant, byte[] publicKey, bool replace,
        CancellationToken cancellationToken)
    {
        var key = Convert.ToHexStringLower(SHA256.HashData(publicKey));
        var tenant = new TenantId(grant.Tenant);
        var identity = new WorkerIdentity(new(grant.WorkerId), [tenant], key);
        var worker = await clients.CreateForWorker(identity).WorkerGrain.GetWorkerViewAsync();
        var isRunning = worker is { State: not WorkerState.Offline };
        var isSameKey = await keys.FindRegisteredKeyAsync(grant.WorkerId, cancellationToken) == key;
        var canReplace = replace && worker is not null && worker.IsAvailableToTenant(tenant) && !worker.IsShared();
        if (isRunning && !isSameKey && !canReplace)
        {
            return Refuse(ApiError.WorkerMismatch,
                $"A worker named {grant.WorkerId} is already running. Create a token for another name. "
                    + "To replace that worker, stop it and join with a token that has not been used.");
        }

        var id = WorkerJoinToken.GetId(peer.Certificate);
        var used = CreateAuditEntry(peer, identity.Actor, "worker.join", grant.WorkerId, $"token {id}, {grant.Describe()}, public key SHA-256 {key}");
        if (await keys.UseTokenAsync(id, key, used, cancellationToken) != key || await keys.IsKeyRetiredAsync(grant.WorkerId, key, cancellationToken))
        {
            return Refuse(ApiError.JoinTokenInvalid,
                "The join token has already been used, or its worker was unregistered. Create another one with `cavra worker token`.");
        }

        using var workerKey = ECDsa.Create();
        workerKey.ImportSubjectPublicKeyInfo(publicKey, out _);
        var isConnected = isRunning && isSameKey && worker?.Transport is not null;
        return new(new WorkerCertificateAnswer(authority.SignJoinedKey(grant, workerKey, peer.CertificateTime), isConnected));
    }

    private static EditResult<WorkerCertificateAnswer> Refuse(ApiError code, string detail) => new(null, Refusal.Create(code, detail));

    private AuditEntry CreateAuditEntry(WorkerPeer peer, Actor actor, string action, string workerId, string detail) =>
        new(time.GetUtcNow(), actor.Subject, actor.Tenant, action, workerId, "ok", peer.IpAddress, null, detail);
}

/// <summary>The client of a connection to the worker port.</summary>
/// <param name="CertificateTime">The current time on the clock that validates certificates.</param>
public sealed record WorkerPeer(X509Certificate2 Certificate, string? IpAddress, DateTimeOffset CertificateTime)
{
    /// <summary>A connection can outlive the certificate that opened it.</summary>
    public bool HasExpired => new DateTimeOffset(Certificate.NotAfter) < CertificateTime;
}

/// <summary>A worker's new certificate.</summary>
/// <param name="Certificate">The certificate in PEM format, or null if the request had no key.</param>
/// <param name="Connected">Whether a worker with this key is connected.</param>
public sealed record WorkerCertificateAnswer(string? Certificate, bool Connected);

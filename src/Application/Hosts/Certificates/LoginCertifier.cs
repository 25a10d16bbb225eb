using System.Security.Cryptography;
using Cavra.Actors.Application.Clock;
using Cavra.Actors.Application.Operations;
using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Credentials.Sealed;
using Cavra.Actors.Credentials.Ssh;
using Cavra.Actors.Credentials.Vault;
using Cavra.Actors.Hosts;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.StepConnectors.Ssh;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Application.Hosts.Certificates;

/// <summary>
/// Issues SSH certificates for step logins. Workers are not trusted to report what they run, so the command comes from the session, and the
/// certificate allows only that command on one host.
/// </summary>
public sealed partial class LoginCertifier(IGrainFactory grains, ILoginSigner signer, WallClock clock, ILogger<LoginCertifier> log)
{
    /// <summary>
    /// How long a certificate is valid for logging in. This must cover retries against a busy host, which take almost a minute.
    /// </summary>
    public static readonly TimeSpan Validity = TimeSpan.FromMinutes(5);

    // Certificates are backdated to allow for clock skew on hosts. Hosts check validity against wall-clock time, so this class uses it too
    // (ADR 10).
    private static readonly TimeSpan Before = TimeSpan.FromMinutes(5);

    /// <summary>Returns the certificate's lifetime, excluding the backdated margin.</summary>
    internal static TimeSpan LifetimeOf(SshCertificate certificate) => certificate.ValidUntil - certificate.ValidFrom - Before;

    /// <summary>
    /// Issues certificates, newest CA first, or returns a refusal. They are returned only after the session has recorded them as an event.
    /// </summary>
    public async Task<(ImmutableArray<string> Lines, Refusal? Refusal)> Certify(WorkerId worker, CertificateRequest request)
    {
        var (lines, refusal) = await Sign(worker, request);
        if (refusal is not null) LogRefused(worker.Value, request.Run.SessionId.Value, request.Run.StepNumber, request.Login, refusal.Code);
        return (lines, refusal);
    }

    private async Task<(ImmutableArray<string> Lines, Refusal? Refusal)> Sign(WorkerId worker, CertificateRequest request)
    {
        try
        {
            var session = grains.GetGrain<IExecutionSession>(request.Run.SessionId.Value);
            var permit = await session.Login(worker, request.Run, request.Host);
            if (permit.Refusal is { } refused) return ([], refused);
            var host = permit.Step!.Hosts[0];
            if (host.Way.FirstOrDefault(h => h.Name == request.Login) is not { Certificate: true } login)
                return ([], Refusal.Of(ApiError.NoSuchHost,
                    $"{request.Login} does not use certificate login, or is not a jump host for {host.Name}"));
            if (request.Call == CertifiedCall.Files && (request.Run.IsRollback || permit.Step.Keep.IsDefaultOrEmpty))
                return ([], Refusal.Of(ApiError.StaleAssignment, "the step has no artifacts"));
            if (request.Call == CertifiedCall.Preview && (request.Run.IsRollback || permit.Step.Preview is null))
                return ([], Refusal.Of(ApiError.StaleAssignment, "the step has no preview"));
            var certificate = Certificate(permit, request, host, login);
            using var correlation = VaultCorrelation.BeginStep(
                request.Run.SessionId.Value, request.Run.StepNumber, request.Run.Attempt, ("worker", worker.Value), ("host", login.Name));
            var signed = await signer.Sign(permit.Tenant, certificate, request.PublicKey);
            if (signed.IsEmpty) return ([], Refusal.Of(ApiError.CredentialError, "no SSH CA exists yet; create one with 'cavra host ca'"));
            var receipt = (await session.Report(worker, [Frame(request, login, certificate, signed)]))[0];
            return receipt.Accepted
                ? ([.. signed.Select(s => s.Line)], null)
                : ([], Refusal.Of(ApiError.FromWire(receipt.Code ?? ApiError.StaleAssignment), "the run has already moved on from this step"));
        }
        catch (Exception e) when (e is SealedValueException or SecretMemoryException or VaultException)
        {
            return ([], Refusal.Of(ApiError.CredentialError, e.Message));
        }
        catch (Exception e) when (Outage.Is(e))
        {
            return ([], Refusal.Of(ApiError.Unavailable, "the server could not read the run's state"));
        }
    }

    private SshCertificate Certificate(LoginPermit permit, CertificateRequest request, PlannedHost host, PlannedHost login)
    {
        var (run, now) = (request.Run, clock.Time.GetUtcNow());
        var step = request.Call == CertifiedCall.Preview ? PreviewCall.Of(permit.Step!) : permit.Step!;
        var call = request.Call == CertifiedCall.Files ? KeepingCall.Of(step, host, request.Nonce) : new ConnectorCall(
            step, HostData.Command(step, host.Name, run.IsRollback), host, request.Nonce)
        {
            Become = run.IsRollback ? step.Rollback?.Become : step.Become,
        };
        // A playbook sends scripts that are not known in advance and logs in for each task, so its certificate has no forced command and
        // lasts for the whole step.
        var isOpen = StepConnectorTable.Of(step).TakesAllHosts;
        var lasts = isOpen ? TimeSpan.FromSeconds(run.IsRollback ? step.Rollback!.TimeoutSeconds : step.TimeoutSeconds) : TimeSpan.Zero;
        return new SshCertificate
        {
            Serial = BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))),
            KeyId = $"cavra run={run.SessionId} step={run.StepNumber} by={Plain(permit.Requester)} ticket={Plain(permit.Ticket)}",
            // A host without a principals file matches the user name. A host with one matches `user@host`, which is not valid on any other
            // host.
            Principals = [login.User, $"{login.User}@{login.Name}"],
            ValidFrom = now - Before,
            ValidUntil = now + Validity + lasts,
            Command = isOpen && login == host ? null : SshConnector.ForcedCommand(call, login),
            Sources = login.LoginFrom,
            // Allow forwarding on jump hosts. Also allow it for an unrestricted login, which could connect onward anyway and whose host may
            // be another host's jump host.
            MayForward = isOpen || login != host,
        };
    }

    private static CertificateFrame Frame(
        CertificateRequest request, PlannedHost login, SshCertificate certificate, ImmutableArray<SignedCertificate> signed)
    {
        return new CertificateFrame
        {
            SessionId = request.Run.SessionId,
            AssignmentId = request.Run.AssignmentId,
            StepNumber = request.Run.StepNumber,
            Attempt = request.Run.Attempt,
            IsRollback = request.Run.IsRollback,
            Host = request.Host,
            Login = login.Name,
            Account = login.User,
            Serial = signed[0].Serial,
            Fingerprint = InventoryHost.FingerprintOf(request.PublicKey),
            Authorities = [.. signed.Select(s => s.Authority)],
            ValidUntil = certificate.ValidUntil,
            VaultRequestId = signed[0].VaultRequestId,
        };
    }

    /// <summary>Replaces unsafe characters with underscores, so that the text is a single token in the target host's log.</summary>
    private static string Plain(string text) =>
        string.Concat(text.Select(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_' or '@' or ':' or '/' or '+' ? c : '_'));

    [LoggerMessage(5406, LogLevel.Warning,
        "Denied an SSH certificate to worker {WorkerId} for run {SessionId}, step {StepNumber}, host {Host}: {Code}")]
    private partial void LogRefused(string workerId, long sessionId, int stepNumber, string host, string code);
}

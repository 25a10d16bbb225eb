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
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Application.Hosts.Certificates;

/// <summary>
/// Issues SSH certificates for step logins. Workers are not trusted to report what they run, so the command comes from the session, and the
/// certificate allows only that command on one host.
/// </summary>
public sealed partial class LoginCertificateIssuer(
    IGrainFactory grains, ISshCertificateSigner signer, WallClock clock, ILogger<LoginCertificateIssuer> log)
{
    /// <summary>
    /// How long a certificate is valid for logging in. This must cover retries against a busy host, which take almost a minute.
    /// </summary>
    public static readonly TimeSpan Validity = TimeSpan.FromMinutes(5);

    // Certificates are backdated to allow for clock skew on hosts. Hosts check validity against wall-clock time, so this class uses it too
    // (ADR 10).
    private static readonly TimeSpan BackdateMargin = TimeSpan.FromMinutes(5);

    /// <summary>Returns the certificate's lifetime, excluding the backdated margin.</summary>
    internal static TimeSpan GetLifetime(SshCertificate certificate) => certificate.ValidUntil - certificate.ValidFrom - BackdateMargin;

    /// <summary>
    /// Issues certificates, newest CA first, or returns a refusal. They are returned only after the session has recorded them as an event.
    /// </summary>
    public async Task<(ImmutableArray<string> Lines, Refusal? Refusal)> IssueCertificatesAsync(WorkerId worker, CertificateRequest request)
    {
        var (lines, refusal) = await AuthorizeAndSignAsync(worker, request);
        if (refusal is not null)
            LogCertificateDenied(worker.Value, request.StepAttempt.SessionId.Value, request.StepAttempt.StepNumber, request.Login, refusal.Code);
        return (lines, refusal);
    }

    private async Task<(ImmutableArray<string> Lines, Refusal? Refusal)> AuthorizeAndSignAsync(WorkerId worker, CertificateRequest request)
    {
        try
        {
            var session = grains.GetGrain<IExecutionSession>(request.StepAttempt.SessionId.Value);
            var permit = await session.AuthorizeLoginAsync(worker, request.StepAttempt, request.Host);
            if (permit.Refusal is { } refused)
                return ([], refused);
            var host = permit.Step!.Hosts[0];
            if (host.ConnectionChain.FirstOrDefault(h => h.Name == request.Login) is not { Certificate: true } login)
                return ([], Refusal.Create(ApiError.NoSuchHost,
                    $"{request.Login} does not use certificate login, or is not a jump host for {host.Name}"));
            if (request.Call == CertifiedCall.Files && (request.StepAttempt.IsRollback || permit.Step.Keep.IsDefaultOrEmpty))
                return ([], Refusal.Create(ApiError.StaleAssignment, "the step has no artifacts"));
            var hasPreview = permit.Step is not { Preview: null, Inspection: null, IsDryRun: false };
            if (request.Call == CertifiedCall.Preview && (request.StepAttempt.IsRollback || !hasPreview))
                return ([], Refusal.Create(ApiError.StaleAssignment, "the step has no preview"));
            if ((request.Call, permit) is (CertifiedCall.Change, { Step: { HostChange: null, Rollback: null } })
                or (CertifiedCall.Check, { Check: null }) or (CertifiedCall.Guard, { Step.Guard: null }))
                return ([], Refusal.Create(ApiError.StaleAssignment, "the step has no files to save or check to repeat"));
            if (request.Call == CertifiedCall.Inspection && permit.Inspected is null)
                return ([], Refusal.Create(ApiError.StaleAssignment, "the step has no inspection"));
            var timeLeft = await FindTimeLeftOnOutdatedWorkerAsync(worker, permit);
            // Vault takes a lifetime of zero seconds for its default.
            if (timeLeft < TimeSpan.FromSeconds(1))
                return ([], Refusal.Create(ApiError.StaleAssignment, "the step has timed out"));
            var certificate = BuildCertificate(permit, request, login, timeLeft);
            using var correlation = VaultCorrelation.BeginStepScope(
                request.StepAttempt.SessionId.Value, request.StepAttempt.StepNumber, request.StepAttempt.Attempt, ("worker", worker.Value),
                ("host", login.Name));
            var signed = await signer.SignCertificateAsync(permit.Tenant, certificate, request.PublicKey);
            if (signed.IsEmpty) return ([], Refusal.Create(ApiError.CredentialError, "no SSH CA exists yet; create one with 'cavra host ca'"));
            var receipt = (await session.ReportFramesAsync(worker, [CreateCertificateFrame(request, login, certificate, signed)]))[0];
            return receipt.Accepted
                ? ([.. signed.Select(s => s.Line)], null)
                : ([], Refusal.Create(ApiError.FromWire(receipt.Code ?? ApiError.StaleAssignment), "the run is no longer executing this step"));
        }
        catch (Exception e) when (e is SealedValueException or SecretMemoryException or VaultException)
        {
            return ([], Refusal.Create(ApiError.CredentialError, e.Message));
        }
        catch (Exception e) when (TransientErrorDetector.IsTransient(e))
        {
            return ([], Refusal.Create(ApiError.Unavailable, "the server could not read the run's state"));
        }
    }

    /// <summary>
    /// Returns the time that a step has left if it began before an upgrade, on a standard worker that still has another format. This server
    /// cannot build that worker's scripts. Returns null for any other step.
    /// </summary>
    private async Task<TimeSpan?> FindTimeLeftOnOutdatedWorkerAsync(WorkerId worker, LoginPermit permit)
    {
        if (permit.TimeLeftAfterUpgrade is null)
            return null;
        var view = await grains.GetGrain<IAgentWorker>(worker.Value).GetWorkerViewAsync();
        return view is not null && WorkerFormat.FindMismatch(view.Labels) is not null ? permit.TimeLeftAfterUpgrade : null;
    }

    /// <param name="timeLeft">See <see cref="FindTimeLeftOnOutdatedWorkerAsync"/>.</param>
    private SshCertificate BuildCertificate(LoginPermit permit, CertificateRequest request, PlannedHost login, TimeSpan? timeLeft)
    {
        var (run, now, host) = (request.StepAttempt, clock.Time.GetUtcNow(), permit.Step!.Hosts[0]);
        var call = new CertifiedCallFactory(permit, request.Call, run.IsRollback, request.Nonce).CreateCall();
        var step = call.Step;
        // A playbook sends scripts that are not known in advance and logs in for each task, so its certificate has no forced command and
        // lasts for the whole step.
        var isUnrestricted = StepConnectorRegistry.GetForStep(step).HandlesMultipleHosts;
        var stepTimeout = isUnrestricted ? TimeSpan.FromSeconds(run.IsRollback ? step.Rollback!.TimeoutSeconds : step.TimeoutSeconds) : TimeSpan.Zero;
        var lifetime = Validity + stepTimeout;
        return new SshCertificate
        {
            Serial = BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))),
            KeyId = $"cavra run={run.SessionId} step={run.StepNumber} by={SanitizeForKeyId(permit.Requester)} ticket={SanitizeForKeyId(permit.Ticket)}",
            // A host without a principals file matches the user name. A host with one matches `user@host`, which is not valid on any other
            // host.
            Principals = [login.User, $"{login.User}@{login.Name}"],
            ValidFrom = now - BackdateMargin,
            ValidUntil = now + (timeLeft < lifetime ? timeLeft.Value : lifetime),
            ForcedCommand = isUnrestricted && login == host ? null : SshConnector.GetForcedCommand(call, login, allowsAnyScript: timeLeft.HasValue),
            SourceAddresses = login.LoginFrom,
            // Allow forwarding on jump hosts. Also allow it for an unrestricted login, which could connect onward anyway and whose host may
            // be another host's jump host.
            AllowsPortForwarding = isUnrestricted || login != host,
        };
    }

    private static CertificateFrame CreateCertificateFrame(
        CertificateRequest request, PlannedHost login, SshCertificate certificate, ImmutableArray<SignedCertificate> signed)
    {
        return new CertificateFrame
        {
            SessionId = request.StepAttempt.SessionId,
            AssignmentId = request.StepAttempt.AssignmentId,
            StepNumber = request.StepAttempt.StepNumber,
            Attempt = request.StepAttempt.Attempt,
            IsRollback = request.StepAttempt.IsRollback,
            Host = request.Host,
            Login = login.Name,
            Account = login.User,
            Serial = signed[0].Serial,
            Fingerprint = InventoryHost.ComputeKeyFingerprint(request.PublicKey),
            Authorities = [.. signed.Select(s => s.Authority)],
            ValidUntil = certificate.ValidUntil,
            VaultRequestId = signed[0].VaultRequestId,
        };
    }

    /// <summary>Replaces unsafe characters with underscores, so that the text is a single token in the target host's log.</summary>
    private static string SanitizeForKeyId(string text) =>
        string.Concat(text.Select(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_' or '@' or ':' or '/' or '+' ? c : '_'));

    [LoggerMessage(5406, LogLevel.Warning,
        "Denied an SSH certificate to worker {WorkerId} for run {SessionId}, step {StepNumber}, host {Host}: {Code}")]
    private partial void LogCertificateDenied(string workerId, long sessionId, int stepNumber, string host, string code);
}

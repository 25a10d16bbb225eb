using Cavra.Actors.Application.Credentials;
using Cavra.Actors.Credentials;
using Cavra.Actors.Credentials.Ssh;
using Cavra.Actors.Hosts;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Application.Workers;

/// <summary>
/// Validates the requests that a worker sends outside its channel, on every transport. Each validation method returns a message that names
/// the first invalid field and its rule, or null if the request is valid.
/// </summary>
public static class WorkerRequestValidator
{
    public const int MaxCapabilities = 256;

    /// <summary>The maximum number of sandbox profiles, labels or lease updates in one request.</summary>

    public const int MaxItems = 64;

    /// <summary>The maximum length of a name in a registration or heartbeat.</summary>
    public const int MaxNameLength = 128;

    /// <summary>The maximum concurrency that a worker may declare, and the maximum number of sessions in a heartbeat.</summary>
    public const int MaxConcurrency = 1000;

    /// <summary>The maximum length of an ID or key in a request for credentials or certificates.</summary>
    public const int MaxIdLength = 300;

    /// <summary>The maximum step number or attempt number.</summary>
    public const int MaxNumber = 10_000;

    /// <summary>The number of hex digits in a login nonce.</summary>
    public const int NonceLength = 32;

    private const int MaxTokenSeconds = 24 * 3600;
    private static readonly string NameRule = $"1 to {MaxNameLength} characters without control characters or surrounding spaces";

    public static string? FindInvalidField(AgentRegistration? request) => request switch
    {
        null => "the worker's registration data is missing",
        _ when !AreValidNames(request.Capabilities, MaxCapabilities) =>
            $"capabilities must be a list of at most {MaxCapabilities} names, each with {NameRule}",
        _ when !AreValidNames(request.Sandbox, MaxItems) => $"sandbox must be a list of at most {MaxItems} names, each with {NameRule}",
        _ when !IsValidName(request.NetworkSegment, MaxNameLength) => $"network_segment must be {NameRule}",
        _ when request.Version is not null && !IsValidName(request.Version, MaxNameLength) => $"version must be {NameRule}",
        _ when request.Environments.IsDefaultOrEmpty || request.Environments.Length > 3 || !request.Environments.All(Enum.IsDefined) =>
            "environments must contain one or more of: dev, staging, prod",
        { MaxConcurrency: < 1 or > MaxConcurrency } => $"max_concurrency must be from 1 to {MaxConcurrency}",
        _ when request.Labels is not { Count: <= MaxItems }
            || !request.Labels.All(l => IsValidName(l.Key, MaxNameLength) && IsValidText(l.Value, MaxNameLength)) =>
            $"labels must contain at most {MaxItems} strings of at most {MaxNameLength} characters",
        _ => null,
    };

    public static string? FindInvalidField(AgentHeartbeat? request) => request switch
    {
        null => "the heartbeat is missing",
        { State: { } state } when !Enum.IsDefined(state) => "state must be a valid worker state",
        { CurrentLoad: < 0 or > MaxConcurrency * 10 } => $"current_load must be from 0 to {MaxConcurrency * 10}",
        _ when request.Sessions.IsDefault || request.Sessions.Length > MaxConcurrency
            || !request.Sessions.All(s => s is { SessionId.Value: > 0 } && IsValidName(s.AssignmentId.Value, MaxNameLength)) =>
            $"sessions must contain at most {MaxConcurrency} items, each with session_id and assignment_id",
        _ when !request.SharedLogins.IsDefault
            && (request.SharedLogins.Length > SharedLoginReport.MaxPerWorker || !request.SharedLogins.All(IsValidSharedLogin)) =>
            $"shared_logins must contain at most {SharedLoginReport.MaxPerWorker} items, each with login_id, host, host_digest and sharing_tokens",
        _ => null,
    };

    /// <summary>Validates the step that credentials are requested for.</summary>
    public static string? FindInvalidField(CredentialRun? request) =>
        request is { SessionId.Value: > 0, StepNumber: >= 1 and <= MaxNumber, Attempt: >= 1 and <= MaxNumber }
        && IsValidName(request.AssignmentId.Value, MaxIdLength)
            ? null
            : $"session_id and assignment_id are required, and step_number and attempt must be from 1 to {MaxNumber}";

    public static string? FindInvalidField(SavedObjectRequest? request) =>
        request is { Session.Value: > 0, StepNumber: >= 1 and <= MaxNumber, Position: > 0, Content.Length: <= SavedObject.MaxBytes }
        && Enum.IsDefined(request.Action)
            ? null
            : $"a saved object must have an action, a run ID, a step number, a position, and at most {SavedObject.MaxBytes} bytes of content";

    public static string? FindInvalidField(LoginRequest? request) => request switch
    {
        null => "the request is missing",
        _ when !IsValidName(request.Host, InventoryHost.MaxNameLength) || !IsValidName(request.Login, InventoryHost.MaxNameLength) =>
            "the 'host' and 'login' fields must be valid host names",
        _ when !IsValidNonce(request.Nonce) => $"nonce must be {NonceLength} hex digits",
        _ when !IsValidName(request.PublicKey, MaxIdLength) || !SshCertificateAuthority.IsSupportedPublicKey(request.PublicKey) =>
            "public_key must be a key of type ecdsa-sha2-nistp256",
        _ when !Enum.IsDefined(request.Call) =>
            "the 'call' field must specify the purpose of the SSH login: running the step, running its preview or collecting its artifacts",
        _ => FindInvalidField(request.Run),
    };

    /// <summary>Validates a chunk of an artifact upload.</summary>
    public static string? FindInvalidField(KeptFileChunk? request) => request switch
    {
        _ when request?.Sha256 is null || !InputFile.IsValidDigest(request.Sha256) => "sha256 must be a SHA-256 digest in lowercase hex",
        { Size: < 0 } or { Offset: < 0 } => "size and offset must not be negative",
        { Content.Length: > KeptFile.ChunkBytes } => $"a file chunk must not exceed {KeptFile.ChunkBytes} bytes",
        _ => null,
    };

    /// <summary>Returns whether a nonce is safe to put into the script that a host runs.</summary>
    public static bool IsValidNonce(string? nonce) => nonce is { Length: NonceLength } && nonce.All(char.IsAsciiHexDigitLower);

    /// <summary>Returns whether a lease update is within its limits.</summary>
    public static bool IsValidLeaseUpdate(LeaseNote? update)
    {
        // A Vault token may live longer than the leases that were taken with it.
        var maxSeconds = update?.News == LeaseChange.Fetching ? MaxTokenSeconds : CredentialLeaseService.MaxLeaseSeconds;
        return update is { LeaseId.Length: > 0 and <= MaxIdLength * 2, TtlS: >= 0, FetchMs: null or >= 0 }
            && update.TtlS <= maxSeconds
            && new[] { update.VaultCluster, update.VaultLeaseId, update.VaultAccessor, update.VaultRequestId, update.Detail }
                .All(text => text is null || IsValidText(text, MaxIdLength));
    }

    private static bool IsValidSharedLogin(SharedLoginReport? login) =>
        login is { LoginId: > 0, SharingTokens: { IsDefault: false, Length: <= SharedLoginReport.MaxTokens } }
        && IsValidName(login.Host, InventoryHost.MaxNameLength) && IsValidName(login.HostDigest, MaxNameLength)
        && login.SharingTokens.All(token => IsValidName(token, SharedLoginReport.MaxTokenLength));

    private static bool AreValidNames(ImmutableArray<string> names, int maxCount) =>
        !names.IsDefault && names.Length <= maxCount && names.All(n => IsValidName(n, MaxNameLength));

    private static bool IsValidName(string? text, int maxLength) => text is { Length: > 0 } && IsValidText(text, maxLength) && text == text.Trim();

    private static bool IsValidText(string? text, int maxLength) => text is not null && text.Length <= maxLength && !text.Any(char.IsControl);
}

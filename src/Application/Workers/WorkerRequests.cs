using Cavra.Actors.Application.Credentials;
using Cavra.Actors.Credentials;
using Cavra.Actors.Credentials.Ssh;
using Cavra.Actors.Hosts;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Application.Workers;

/// <summary>
/// Validates the requests that a worker sends outside its channel, on every transport. Each validation method returns a message that names
/// the first invalid field and its rule, or null if the request is valid.
/// </summary>
public static class WorkerRequests
{
    /// <summary>The maximum number of capabilities, sandbox profiles, labels or lease updates in one request.</summary>
    public const int MaxItems = 64;

    /// <summary>The maximum length of a name in a registration or heartbeat.</summary>
    public const int MaxName = 128;

    /// <summary>The maximum concurrency that a worker may declare, and the maximum number of sessions in a heartbeat.</summary>
    public const int MaxConcurrency = 1000;

    /// <summary>The maximum length of an ID or key in a request for credentials or certificates.</summary>
    public const int MaxId = 300;

    /// <summary>The maximum step number or attempt number.</summary>
    public const int MaxNumber = 10_000;

    /// <summary>The number of hex digits in a login nonce.</summary>
    public const int NonceLength = 32;

    private const int MaxTokenSeconds = 24 * 3600;
    private static readonly string NameRule = $"1 to {MaxName} characters without control characters or surrounding spaces";

    public static string? FindInvalidField(AgentRegistration? request) => request switch
    {
        null => "the registration is missing",
        _ when !AreNames(request.Capabilities) => $"capabilities must be a list of at most {MaxItems} names, each with {NameRule}",
        _ when !AreNames(request.Sandbox) => $"sandbox must be a list of at most {MaxItems} names, each with {NameRule}",
        _ when !IsName(request.NetworkSegment, MaxName) => $"network_segment must be {NameRule}",
        _ when request.Version is not null && !IsName(request.Version, MaxName) => $"version must be {NameRule}",
        _ when request.Environments.IsDefaultOrEmpty || request.Environments.Length > 3 || !request.Environments.All(Enum.IsDefined) =>
            "environments must list dev, staging or prod",
        { MaxConcurrency: < 1 or > MaxConcurrency } => $"max_concurrency must be from 1 to {MaxConcurrency}",
        _ when request.Labels is not { Count: <= MaxItems } || !request.Labels.All(l => IsName(l.Key, MaxName) && IsText(l.Value, MaxName)) =>
            $"labels must contain at most {MaxItems} strings of at most {MaxName} characters",
        _ => null,
    };

    public static string? FindInvalidField(AgentHeartbeat? request) => request switch
    {
        null => "the heartbeat is missing",
        { State: { } state } when !Enum.IsDefined(state) => "state must be a valid worker state",
        { CurrentLoad: < 0 or > MaxConcurrency * 10 } => $"current_load must be from 0 to {MaxConcurrency * 10}",
        _ when request.Sessions.IsDefault || request.Sessions.Length > MaxConcurrency
            || !request.Sessions.All(s => s is { SessionId.Value: > 0 } && IsName(s.AssignmentId.Value, MaxName)) =>
            $"sessions must contain at most {MaxConcurrency} items, each with session_id and assignment_id",
        _ => null,
    };

    /// <summary>Validates the step that credentials are requested for.</summary>
    public static string? FindInvalidField(CredentialRun? request) =>
        request is { SessionId.Value: > 0, StepNumber: >= 1 and <= MaxNumber, Attempt: >= 1 and <= MaxNumber }
        && IsName(request.AssignmentId.Value, MaxId)
            ? null
            : $"the step must have a session_id, an assignment_id, and a step_number and attempt from 1 to {MaxNumber}";

    public static string? FindInvalidField(LoginRequest? request) => request switch
    {
        null => "the request is missing",
        _ when !IsName(request.Host, InventoryHost.MaxName) || !IsName(request.Login, InventoryHost.MaxName) =>
            "the 'host' and 'login' fields must be valid host names",
        _ when !IsNonce(request.Nonce) => $"nonce must be {NonceLength} hex digits",
        _ when !IsName(request.PublicKey, MaxId) || !SshAuthority.Takes(request.PublicKey) => "public_key must be a key of type ecdsa-sha2-nistp256",
        _ when !Enum.IsDefined(request.Call) =>
            "the 'call' field must specify the purpose of the SSH login: running the step, running its preview or collecting its artifacts",
        _ => FindInvalidField(request.Run),
    };

    /// <summary>Validates a chunk of an artifact upload.</summary>
    public static string? FindInvalidField(KeptFileChunk? request) => request switch
    {
        _ when request?.Sha256 is null || !InputFile.IsDigest(request.Sha256) => "sha256 must be a SHA-256 digest in lowercase hex",
        { Size: < 0 } or { Offset: < 0 } => "size and offset must not be negative",
        { Content.Length: > KeptFile.PieceBytes } => $"a file chunk must not exceed {KeptFile.PieceBytes} bytes",
        _ => null,
    };

    /// <summary>Returns whether a nonce is safe to put into the script that a host runs.</summary>
    public static bool IsNonce(string? nonce) => nonce is { Length: NonceLength } && nonce.All(char.IsAsciiHexDigitLower);

    /// <summary>Returns whether a lease update is within its limits.</summary>
    public static bool IsValidNote(LeaseNote? note)
    {
        // A Vault token may live longer than the leases that were taken with it.
        var maxSeconds = note?.News == LeaseChange.Fetching ? MaxTokenSeconds : CredentialLeases.LongestSeconds;
        return note is { LeaseId.Length: > 0 and <= MaxId * 2, TtlS: >= 0, FetchMs: null or >= 0 }
            && note.TtlS <= maxSeconds
            && new[] { note.VaultCluster, note.VaultLeaseId, note.VaultAccessor, note.VaultRequestId, note.Detail }
                .All(text => text is null || IsText(text, MaxId));
    }

    private static bool AreNames(ImmutableArray<string> names) => !names.IsDefault && names.Length <= MaxItems && names.All(n => IsName(n, MaxName));

    private static bool IsName(string? text, int maxLength) => text is { Length: > 0 } && IsText(text, maxLength) && text == text.Trim();

    private static bool IsText(string? text, int maxLength) => text is not null && text.Length <= maxLength && !text.Any(char.IsControl);
}

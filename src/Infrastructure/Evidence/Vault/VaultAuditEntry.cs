using static Cavra.Actors.Evidence.Controls.SessionAuditTrail;

namespace Cavra.Actors.Evidence.Vault;

/// <summary>
/// A request or response entry from a Vault audit device. It retains no secrets, even from a device with <c>log_raw</c> enabled.
/// </summary>
/// <param name="RequestId">The ID that Vault generates and logs with both the request and its response.</param>
internal sealed record VaultAuditEntry(string RequestId, DateTimeOffset At, bool IsResponse, string Operation, string Path)
{
    private const int MaxTextLength = 300;
    private const string OriginalLogHint = ". Pass the log as Vault wrote it, with no fields excluded";
    private static readonly string[] SystemPaths = ["sys/", "auth/", "identity/", "cubbyhole/"];
    private static readonly string[] SystemMountTypes =
        ["system", "token", "identity", "cubbyhole", "ns_system", "ns_token", "ns_identity", "ns_cubbyhole"];

    // Engines with known endpoints. Outside the IssuingSegments paths, they return only configuration and public data.
    private static readonly string[] IssuingMountTypes = ["database", "ssh", "pki", "transit"];
    private static readonly string[] IssuingSegments = ["/creds/", "/static-creds/", "/sts/", "/issue/", "/export/", "/backup/"];

    /// <summary>The token's display name and role.</summary>
    internal string Caller { get; private init; } = "";

    internal string RemoteAddress { get; private init; } = "";

    /// <summary>The client-supplied correlation ID. It is not proof of the request's origin.</summary>
    internal string CorrelationId { get; private init; } = "";

    /// <summary>Whether the request asks for a secret, a dynamic credential or an SSH certificate.</summary>
    internal bool IsSecretRead { get; private init; }

    /// <summary>Whether Vault rejected the request or found no secret.</summary>
    internal bool HasFailed { get; private init; }

    /// <summary>Parses a line, after any prefix. Returns null if it is not an audit entry.</summary>
    /// <param name="problem">Why the line was rejected, if the result is null. It never quotes the line.</param>
    internal static VaultAuditEntry? Parse(string line, out string problem)
    {
        problem = "not a complete Vault audit log entry in JSON format";
        var start = line.IndexOf('{', StringComparison.Ordinal);
        if (start < 0) return null;
        try
        {
            using var document = JsonDocument.Parse(line.AsMemory(start), new JsonDocumentOptions { MaxDepth = 512 });
            var found = FindProblem(document.RootElement);
            if (found is null) return Parse(document.RootElement);
            problem = found;
            return null;
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException or ArgumentException)
        {
            return null;
        }
    }

    private static string? FindProblem(JsonElement root)
    {
        var request = GetJsonProperty(root, "request");
        var (id, operation) = (GetJsonString(request, "id"), GetJsonString(request, "operation"));
        if (GetJsonString(root, "type") is not ("request" or "response")) return "not a Vault audit entry: its type is not 'request' or 'response'";
        if (operation.Length == 0) return "the entry has no request.operation" + OriginalLogHint;
        // Vault assigns no ID to help requests.
        if (id.Length == 0 && operation != "help") return "the entry has no request.id, so it cannot be matched to a run" + OriginalLogHint;
        if (id.Length > MaxTextLength) return $"the entry's request.id is longer than {MaxTextLength} characters";
        return ParseTime(root) is null ? "the entry's time is missing or invalid" + OriginalLogHint : null;
    }

    private static DateTimeOffset? ParseTime(JsonElement root) =>
        DateTimeOffset.TryParse(GetJsonString(root, "time"), CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var at) ? at : null;

    private static VaultAuditEntry Parse(JsonElement root)
    {
        var (request, response, auth) = (GetJsonProperty(root, "request"), GetJsonProperty(root, "response"), GetJsonProperty(root, "auth"));
        var (type, id, operation, path) = (GetJsonString(root, "type"), GetJsonString(request, "id"), GetJsonString(request, "operation"),
            GetJsonString(request, "path"));
        var timestamp = ParseTime(root).GetValueOrDefault();
        var role = GetJsonString(GetJsonProperty(auth, "metadata"), "role_name") + GetJsonString(GetJsonProperty(auth, "metadata"), "role");
        var hasLease = GetJsonString(GetJsonProperty(response, "secret"), "lease_id").Length > 0;
        return new(id, timestamp.ToUniversalTime(), type == "response", Truncate(operation), Truncate(path))
        {
            Caller = Truncate(
                (GetJsonString(auth, "display_name") is { Length: > 0 } name ? name : "unknown") + (role.Length > 0 ? $" ({role})" : "")),
            RemoteAddress = Truncate(GetJsonString(request, "remote_address")),
            CorrelationId = Truncate(
                GetJsonArray(GetJsonProperty(request, "headers"), "x-correlation-id").Select(value => value.ToString()).FirstOrDefault("")),
            IsSecretRead = IsSecretRequest(request, operation, path, hasLease),
            HasFailed = GetJsonString(root, "error").Length > 0 || (type == "response" && IsEmptyResponse(response)),
        };
    }

    // Treat a read from an unknown engine as a secret read: a false positive is better than a missed secret.
    private static bool IsSecretRequest(JsonElement request, string operation, string path, bool hasLease)
    {
        var mountType = GetJsonString(request, "mount_type");
        if (path.StartsWith("sys/raw/", StringComparison.Ordinal) || path == "sys/storage/raft/snapshot") return operation == "read";
        if (SystemMountTypes.Contains(mountType) || SystemPaths.Any(prefix => path.StartsWith(prefix, StringComparison.Ordinal))) return false;
        if (operation is not ("read" or "update" or "create")) return false;
        if (mountType is "kv" or "generic") return operation == "read";
        return hasLease
            || IssuingSegments.Any(segment => path.Contains(segment, StringComparison.Ordinal))
            || (mountType is "ssh" or "" && path.Contains("/sign/", StringComparison.Ordinal))
            || (operation == "read" && !IssuingMountTypes.Contains(mountType));
    }

    // Vault logs a missing secret as an empty response. A response whose data was excluded from the log still includes its mount type.
    private static bool IsEmptyResponse(JsonElement response) =>
        GetJsonProperty(response, "data").ValueKind != JsonValueKind.Object
        && GetJsonProperty(response, "wrap_info").ValueKind != JsonValueKind.Object
        && GetJsonProperty(response, "secret").ValueKind != JsonValueKind.Object
        && GetJsonProperty(response, "mount_type").ValueKind != JsonValueKind.String;

    private static string Truncate(string text) =>
        text.Length <= MaxTextLength ? text : string.Concat(text.EnumerateRunes().Take(MaxTextLength)) + "...";
}

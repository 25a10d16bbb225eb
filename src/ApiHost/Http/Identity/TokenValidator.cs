using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Cavra.Actors.OnCall;
using Cavra.Actors.Subjects;

namespace Cavra.Actors.ApiHost.Http.Identity;

/// <summary>
/// Resolves a bearer token to its caller. Verified tokens are cached by SHA-256 hash until they expire, so a request costs only one hash.
/// At 10,000 entries, the cache evicts expired tokens, and is cleared if it is still full. Service account tokens are looked up on every
/// request because they can be revoked.
/// </summary>
internal sealed partial class TokenValidator(
    TokenReader reader, AccountTokens accounts, RequestBudgets budgets, ISubjectDirectory directory, IOnCallSchedules onCall, TimeProvider time,
    ILogger<TokenValidator> logger)
{
    private const int MaxKept = 10_000;
    private static readonly TimeSpan SayAgain = TimeSpan.FromSeconds(30);
    private readonly ConcurrentDictionary<TokenHash, Caller> _known = new();
    private readonly ConcurrentDictionary<string, DateTimeOffset> _said = new(StringComparer.Ordinal);

    /// <summary>Returns the token's caller, or null if the token is missing or rejected.</summary>
    public async ValueTask<Caller?> FindCallerAsync(string? token, CancellationToken cancellationToken) =>
        (await ValidateAsync(token, cancellationToken)).Caller;

    /// <summary>Returns the token's caller, or the reason why the token was rejected. Both are null if the token is missing.</summary>
    public async ValueTask<(Caller? Caller, TokenFault? Fault)> ValidateAsync(string? token, CancellationToken cancellationToken)
    {
        if (string.IsNullOrEmpty(token)) return default;
        if (token.Length > TokenReader.MaxToken) return Refuse(new TokenFault("form", $"is longer than {TokenReader.MaxToken} characters"));
        if (AccountTokens.Is(token))
        {
            var (account, wrong) = await accounts.Judge(token, cancellationToken);
            // Don't log the rejection of a known service account's token. It is recorded in the tenant's audit log.
            return wrong is null || wrong.Account is not null ? (account, wrong) : Refuse(wrong);
        }

        var hash = Hash(token);
        if (!_known.TryGetValue(hash, out var caller))
        {
            var verdict = await reader.Read(token, cancellationToken);
            if (verdict.Actor is not { } actor) return Refuse(verdict.Fault!);
            caller = new Caller(actor, verdict.Expires, budgets.Of(actor.Tenant.Value, actor.Subject)) { Client = verdict.Client };
            Keep(hash, caller);
        }

        var now = time.GetUtcNow();
        if (caller.Expires <= now)
        {
            _known.TryRemove(hash, out _);
            return Refuse(new TokenFault("exp", $"shows that it expired at {caller.Expires:u}"));
        }

        if (caller.Actor.IsProgram && accounts.StopOf(caller.Actor) is { } stopped) return (null, stopped);
        if (caller.IsDueForDirectory(now)) directory.Seen(caller.Actor);
        return (caller.As(OnCallRole.With(caller.Actor, onCall)), null);
    }

    /// <summary>Starts monitoring the token of a caller whose connection outlives a single request.</summary>
    public TokenWatch Watch(Caller caller) => accounts.Watch(caller);

    // Log at most once per claim every 30 seconds, so that a flood of requests cannot flood the log. The set of claims is bounded by the
    // settings.
    private (Caller? Caller, TokenFault? Fault) Refuse(TokenFault fault)
    {
        var now = time.GetUtcNow();
        if (!_said.TryGetValue(fault.Claim, out var last) || now - last >= SayAgain)
        {
            _said[fault.Claim] = now;
            Refused(fault.ToString());
        }

        return (null, fault);
    }

    private void Keep(TokenHash hash, Caller caller)
    {
        if (_known.Count >= MaxKept)
        {
            var now = time.GetUtcNow();
            foreach (var (key, known) in _known)
            {
                if (known.Expires <= now) _known.TryRemove(key, out _);
            }

            if (_known.Count >= MaxKept) _known.Clear();
        }

        _known[hash] = caller;
    }

    private static TokenHash Hash(string token)
    {
        Span<byte> bytes = stackalloc byte[TokenReader.MaxToken];
        // A valid JWT is ASCII and fits in the buffer. Any other token fails verification, so its hash never matches a cached token.
        if (!Encoding.UTF8.TryGetBytes(token, bytes, out var length)) return default;
        var hash = default(TokenHash);
        SHA256.HashData(bytes[..length], MemoryMarshal.AsBytes(MemoryMarshal.CreateSpan(ref hash, 1)));
        return hash;
    }

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct TokenHash(ulong A, ulong B, ulong C, ulong D);
}

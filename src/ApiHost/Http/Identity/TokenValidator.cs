using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Cavra.Actors.OnCall;
using Cavra.Actors.Subjects;

namespace Cavra.Actors.ApiHost.Http.Identity;

/// <summary>
/// Turns a bearer token into its caller. Verified tokens are kept by their SHA-256 until they expire, so that a request costs one hash; at most
/// 10,000, then the expired ones go, then all. Tokens of service accounts are looked up each time, for they can be revoked.
/// </summary>
internal sealed partial class TokenValidator(
    TokenReader reader, AccountTokens accounts, RequestBudgets budgets, ISubjectDirectory directory, IOnCallSchedules onCall, TimeProvider time,
    ILogger<TokenValidator> logger)
{
    private const int MaxKept = 10_000;
    private static readonly TimeSpan SayAgain = TimeSpan.FromSeconds(30);
    private readonly ConcurrentDictionary<TokenHash, Caller> _known = new();
    private readonly ConcurrentDictionary<string, DateTimeOffset> _said = new(StringComparer.Ordinal);

    /// <summary>The caller; null when the token is refused.</summary>
    public async ValueTask<Caller?> FindCallerAsync(string? token, CancellationToken cancellationToken) =>
        (await ValidateAsync(token, cancellationToken)).Caller;

    /// <summary>The caller, or why the token is refused; neither when there is none.</summary>
    public async ValueTask<(Caller? Caller, TokenFault? Fault)> ValidateAsync(string? token, CancellationToken cancellationToken)
    {
        if (string.IsNullOrEmpty(token)) return default;
        if (token.Length > TokenReader.MaxToken) return Refuse(new TokenFault("form", $"is longer than {TokenReader.MaxToken} characters"));
        if (AccountTokens.Is(token))
        {
            var (account, wrong) = await accounts.Judge(token, cancellationToken);
            // What an account's token was refused for stands in its tenant's audit log.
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

    /// <summary>Watches the token of a caller whose connection outlives a request.</summary>
    public TokenWatch Watch(Caller caller) => accounts.Watch(caller);

    // One line for each claim in half a minute: a flood of requests must not flood the log. There are as many claims as the settings name.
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
        // A JWT is ASCII; anything else hashes to what no verified token has, for it fails verification.
        if (!Encoding.UTF8.TryGetBytes(token, bytes, out var length)) return default;
        var hash = default(TokenHash);
        SHA256.HashData(bytes[..length], MemoryMarshal.AsBytes(MemoryMarshal.CreateSpan(ref hash, 1)));
        return hash;
    }

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct TokenHash(ulong A, ulong B, ulong C, ulong D);
}

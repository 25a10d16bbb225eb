using Cavra.Actors.Application.Clock;
using Cavra.Actors.UserAccounts.Data;
using Cavra.Actors.UserAccounts.Pages;
using Microsoft.AspNetCore.Http;
using Microsoft.EntityFrameworkCore;
using OpenIddict.EntityFrameworkCore.Models;
using static OpenIddict.Abstractions.OpenIddictConstants;

namespace Cavra.Actors.UserAccounts.SignIns;

/// <summary>Starts, finds and ends the sign-ins of browsers, CLIs and AI agents.</summary>
public sealed class SignInStore(UserAccountContext database, WallClock clock)
{
    internal const string IdClaim = "sid";

    /// <summary>Ends all of a person's sign-ins, including any whose credentials are being checked, and saves all pending changes.</summary>
    public async Task EndAllAsync(UserAccount user, CancellationToken cancellationToken)
    {
        user.SecurityStamp = RandomToken.Create();
        await database.SaveChangesAsync(cancellationToken);
        await database.SignIns.Where(s => s.UserId == user.Id).ExecuteDeleteAsync(cancellationToken);
    }

    internal async Task<UserSignIn> StartAsync(HttpContext context, UserAccount user, string clientId, TimeSpan lifetime)
    {
        var now = clock.Time.GetUtcNow();
        var signIn = new UserSignIn
        {
            Id = RandomToken.Create(),
            UserId = user.Id,
            ClientId = clientId,
            SecurityStamp = user.SecurityStamp!,
            Ip = context.GetClientAddress()?.ToString(),
            CreatedAt = now,
            ExpiresAt = now + lifetime,
        };
        user.LastSignInAt = now;
        database.SignIns.Add(signIn);
        await database.SaveChangesAsync(context.RequestAborted);
        return signIn;
    }

    internal Task<UserSignIn?> FindActiveAsync(string id, CancellationToken cancellationToken) =>
        QueryActive().Include(s => s.User).SingleOrDefaultAsync(s => s.Id == id, cancellationToken);

    internal Task<bool> IsDisabledAsync(string userId, CancellationToken cancellationToken) =>
        database.Users.AnyAsync(u => u.Id == userId && u.DisabledAt != null, cancellationToken);

    internal Task EndAsync(string id, CancellationToken cancellationToken) =>
        database.SignIns.Where(s => s.Id == id).ExecuteDeleteAsync(cancellationToken);

    internal IQueryable<UserSignIn> QueryActive()
    {
        var now = clock.Time.GetUtcNow();
        // OpenIddict revokes tokens when a client logs out, and when a code or refresh token is used twice.
        var revokedTokens = database.Set<OpenIddictEntityFrameworkCoreToken>().Where(t => t.Status == Statuses.Revoked);
        return database.SignIns
            .Where(s => s.ExpiresAt > now && s.SecurityStamp == s.User.SecurityStamp && s.User.DisabledAt == null)
            .Where(s => s.AuthorizationId == null || !revokedTokens.Any(t => t.Authorization!.Id == s.AuthorizationId));
    }
}

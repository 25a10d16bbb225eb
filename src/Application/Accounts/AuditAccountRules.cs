using System.Security.Cryptography;
using Cavra.Actors.Accounts;
using Cavra.Actors.Identity;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Accounts;

/// <summary>
/// Rules for the service account through which an auditor's scripts read. Only that auditor can get its token, because an admin would
/// otherwise gain the auditor role without a second admin.
/// </summary>
public static class AuditAccountRules
{
    private const int MaxReadableLength = 32;
    private const int DigestLength = 8;

    public static bool IsAuditAccount(ServiceAccount account) => account.Roles.Contains(Roles.Auditor);

    public static bool IsAuditAccount(Actor actor) => ServiceAccount.GetAccountName(actor) is not null && actor.HasRole(Roles.Auditor);

    /// <summary>Returns a name such as <c>audit-ann-1f2e3d4c</c>. The digest tells apart people whose names differ in other characters.</summary>
    public static string GetName(string auditor)
    {
        var readable = auditor.Split('@')[0].ToLowerInvariant().Where(char.IsAsciiLetterOrDigit).Take(MaxReadableLength);
        var digest = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(auditor)));
        return $"audit-{string.Concat(readable)}-{digest[..DigestLength]}";
    }

    public static ServiceAccount Create(string auditor, DateTimeOffset now) => new()
    {
        Name = GetName(auditor),
        Kind = AccountKind.Account,
        Owner = auditor,
        Description = "Exports the audit log and evidence",
        Roles = [Roles.Auditor],
        CreatedAt = now,
        CreatedBy = auditor,
    };

    /// <summary>Returns a refusal if an admin may not edit the account or create its tokens.</summary>
    public static Refusal? CheckAdminChange(ServiceAccount? account)
    {
        if (account is null || !IsAuditAccount(account)) return null;
        return Refusal.Create(
            ApiError.Forbidden,
            $"Only the auditor {account.Owner} can get a token for {account.Name}, with `cavra evidence token`. You can disable or remove it.");
    }
}

using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Application.Validation;
using Cavra.Actors.UserAccounts.Data;

namespace Cavra.Actors.UserAccounts.Management;

/// <summary>Validates the names, roles and groups in a change to a user.</summary>
public static class UserFieldRules
{
    public const int MaxReasonLength = 500;
    public const int MaxGroupLength = 64;
    public const int MaxRoles = 5;

    /// <summary>Checks the form of a name. An empty name has already been reported as missing.</summary>
    public static void CheckName(string name, FieldErrors errors)
    {
        if (name.Length > 0 && !UserAccount.IsValidName(name.ToLowerInvariant()))
            errors.Fail("name", "must be an email address or a name like ada.lovelace, and not a reserved name");
    }

    public static void CheckDisplayName(string? name, FieldErrors errors)
    {
        if (name is not null && name.Trim().Any(char.IsControl)) errors.Fail("display_name", "must be one line of text");
    }

    public static void CheckRoles(string field, ImmutableArray<string> roles, FieldErrors errors)
    {
        if (roles.Except(Roles.All, StringComparer.Ordinal).FirstOrDefault() is { } unknown)
            errors.Fail(field, $"contains {unknown}, but the roles are {string.Join(", ", Roles.All)}");
    }

    /// <summary>Roles, groups, on-call(NAME) and account:NAME share one namespace, so a group must not look like any of the others.</summary>
    public static void CheckGroups(string field, ImmutableArray<string> groups, FieldErrors errors)
    {
        if (groups.Intersect(Roles.All, StringComparer.OrdinalIgnoreCase).FirstOrDefault() is { } role)
            errors.Fail(field, $"contains {role}, which is a role");
        if (groups.FirstOrDefault(group => !group.All(IsGroupCharacter)) is { } invalid)
            errors.Fail(field, $"contains {invalid}, but a group's name has only letters, digits and . _ - /");
    }

    private static bool IsGroupCharacter(char character) => char.IsAsciiLetterOrDigit(character) || character is '.' or '_' or '-' or '/';
}

using Cavra.Actors.Application.Validation;
using Cavra.Actors.Domain.Sources;
using Cavra.Actors.Sources;

namespace Cavra.Actors.Application.Sources;

/// <summary>Validates the settings of a runbook repository.</summary>
public static class RunbookSourceValidator
{
    private const string InvalidFilePathMessage = "must be a file path relative to the repository root";

    public static FieldErrors Validate(RunbookSource source)
    {
        var errors = new FieldErrors();
        if (!RunbookSource.IsValidName(source.Name))
            errors.Fail("name",
                $"must be 1 to {RunbookSource.MaxNameLength} letters, digits, dots, dashes or underscores, starting with a letter or digit");
        var address = RepositoryAddress.ParseUrl(source.Url);
        if (source.Url.Length > 0 && address is null) errors.Fail("url", RepositoryAddress.FormatErrorMessage);
        if (!RepositoryAddress.IsValidRefName(source.Ref)) errors.Fail("ref", "must be the name of a branch or tag");
        if (!RepositoryAddress.IsValidFolderPath(source.Path)) errors.Fail("path", "must be a folder in the repository, such as ops/runbooks");
        if (source.Inventory is { } inventory && !RepositoryAddress.IsValidFolderPath(inventory)) errors.Fail("inventory", InvalidFilePathMessage);
        if (source.Policy is { } policy && !RepositoryAddress.IsValidFolderPath(policy)) errors.Fail("policy", InvalidFilePathMessage);
        if (source.HostKeys.Any(key => !IsValidHostKey(key)))
            errors.Fail("host_keys", "must each have the format TYPE BASE64, or be a line that ssh-keyscan prints");
        if (address is { IsSsh: true } && source.HostKeys.IsEmpty)
            errors.Fail("host_keys",
                $"are required for SSH. Run `ssh-keyscan {address.Host}` and compare the keys with those that the Git server's owner publishes");
        return errors;
    }

    private static bool IsValidHostKey(string key) => key.Split(' ') is [var type, var value]
        && type.Length > 0 && type.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '@' or '.')
        && System.Buffers.Text.Base64.IsValid(value) && value.Length > 0;
}

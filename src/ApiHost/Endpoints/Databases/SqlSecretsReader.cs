using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Databases;

/// <summary>Reads the <c>secrets</c> field of a command.</summary>
internal static class SqlSecretsReader
{
    private const string Description = "Secret values that the SQL refers to as :'name'. The upload has a random key of 32 bytes, "
        + "followed by the values in UTF-8, separated by NUL";

    public static AdHocCommand ReadInto(AdHocCommand command, JsonBody body)
    {
        command = command with { Secrets = body.ReadObject("secrets", Description, ReadSecrets) };
        if (command is { Secrets: not null, Database: null })
            body.Fail("secrets", "requires 'database'");
        return command;
    }

    private static SqlSecrets ReadSecrets(JsonBody body)
    {
        var id = body.ReadName("id", "The ID of the upload in PUT /api/v1/uploads/{id}", UploadedFile.IdLength, required: true);
        var size = body.ReadInt32("size", "The upload's size in bytes", SqlSecretBundle.KeyBytes + 1, SqlSecretBundle.MaxBytes, required: true);
        var digest = body.ReadName("digest", "The HMAC-SHA256 of what follows the key, in lowercase hex", 64, required: true);
        var names = body.ReadNameList("names", "The values' names, in their order", SqlSecretBundle.MaxSecrets, SqlSecretBundle.MaxNameLength, required: true);
        if (id is not null && !UploadedFile.IsValidId(id))
            body.Fail("id", $"must be {UploadedFile.IdLength} lowercase hex digits");
        if (digest is not null && !InputFile.IsValidDigest(digest))
            body.Fail("digest", "must be 64 lowercase hex digits");
        if (names is not null && !AreValid(names))
            body.Fail("names", "must be one or more different names of letters, digits and underscores");
        return new(id ?? "", size ?? 0, digest ?? "", [.. names ?? []]);
    }

    private static bool AreValid(List<string> names) =>
        names.Count > 0 && names.TrueForAll(SqlSecretBundle.IsValidName) && names.Distinct(StringComparer.Ordinal).Count() == names.Count;
}

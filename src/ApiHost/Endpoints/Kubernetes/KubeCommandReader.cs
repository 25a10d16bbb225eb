using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Kubernetes;

/// <summary>Reads the <c>default_namespace</c> and <c>files</c> fields of a command.</summary>
internal static class KubeCommandReader
{
    private const int MaxNamespaceLength = 63;

    public static AdHocCommand ReadInto(AdHocCommand command, JsonBody body)
    {
        command = command with
        {
            DefaultNamespace = body.ReadName(
                "default_namespace", "The namespace for calls that name none. Unlike 'namespace', it does not limit the command", MaxNamespaceLength),
            Files = body.ReadObject("files", $"A tar.gz archive whose files a command for a cluster finds in {LocalFiles.Directory}", ReadFiles),
        };
        var field = command.Files is null ? "default_namespace" : "files";
        if (command is not { DefaultNamespace: null, Files: null } && command is not { Hosts.IsEmpty: true, Database: null, Text: not "" })
            body.Fail(field, "is only for a command in a cluster");
        return command;
    }

    private static LocalFiles ReadFiles(JsonBody body)
    {
        var id = body.ReadName("id", "The ID of the archive in PUT /api/v1/uploads/{id}", UploadedFile.IdLength, required: true);
        var size = body.ReadInt32("size", "The size in bytes", 1, LocalFiles.MaxBytes, required: true);
        var hash = body.ReadName("sha256", "The SHA-256 hash of the archive, in lowercase hex", 64, required: true);
        if (id is not null && !UploadedFile.IsValidId(id))
            body.Fail("id", $"must be {UploadedFile.IdLength} lowercase hex digits");
        if (hash is not null && !InputFile.IsValidDigest(hash))
            body.Fail("sha256", "must be 64 lowercase hex digits");
        return new(id ?? "", size ?? 0, hash ?? "");
    }
}

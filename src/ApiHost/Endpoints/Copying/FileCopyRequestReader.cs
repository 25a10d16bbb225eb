using System.Security.Cryptography;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Hosts.Copying;
using Cavra.Actors.Identity;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Copying;

/// <summary>Reads the <c>upload</c> and <c>download</c> fields of a command.</summary>
internal static class FileCopyRequestReader
{
    private const int MaxPathLength = 1024;
    private const int MaxPodLength = 253;

    /// <summary>Returns the command with its transfer, if the body has one.</summary>
    public static AdHocCommand AddCopy(JsonBody body, AdHocCommand command)
    {
        var upload = body.ReadObject("upload", "A file to write to the hosts or a pod instead of running a command. The rollback defaults to 'auto'", ReadUpload);
        var download = body.ReadObject(
            "download",
            $"A file to fetch from one host or pod instead of running a command, or {FileCopy.OutputPath} for the output of a command that "
                + "reads Kubernetes Secrets or of SQL that ends in COPY ... TO STDOUT. It always needs approval",
            ReadPlace);
        if ((upload ?? download) is not { } copy)
            return command;
        var field = upload is null ? "download" : "upload";
        if (download is { Path: FileCopy.OutputPath, Pod: null } && command is { Text.Length: > 0, Hosts.IsEmpty: true, Database: null })
            copy = copy with { IsOutput = true };
        else if (download is { Path: FileCopy.OutputPath, Pod: null } && command is { Database: not null, Hosts.IsEmpty: true })
            (command, copy) = ReadExport(body, command, copy);
        if (upload is not null && download is not null)
            body.Fail(field, "cannot be combined with a command, a database, a cluster or another transfer");
        else if (copy.Export is null)
            CheckTarget(body, command, copy, field);
        if (command.Rollback is not (null or AutomaticRollback.Keyword))
            body.Fail("rollback", $"cannot be a command with '{field}'");
        if (download is not null && command is not { Rollback: null, NoRollback: null })
            body.Fail(field, "changes nothing, so it takes neither 'rollback' nor 'no_rollback'");
        if (download is not null && (command.Hosts.Length > 1 || command.Hosts.Any(host => host.AsSpan().ContainsAny("=*?, "))))
            body.Fail("hosts", "must be one host name with 'download'");
        return FileCopyCommand.AddCopy(command, copy);
    }

    public static void CheckCombination(JsonBody body, AdHocCommand command, bool hasBlock)
    {
        var copies = command.GetAllCommands().Select(item => item.Copy).OfType<FileCopy>().ToList();
        if (hasBlock && copies.Count > 0)
            body.Fail("block", "cannot be combined with 'upload' or 'download'");
        if (!command.Then.IsEmpty && copies.Exists(copy => copy is { Upload: null, NeedsCluster: false }))
            body.Fail("then", "cannot be combined with 'download'");
        else if (copies.Count(copy => copy.Upload is null) > 1)
            body.Fail("then", "can have only one 'download'");
        var uploads = copies.Select(copy => copy.Upload).OfType<UploadedFile>().Distinct();
        if (uploads.CountBy(file => file.Id, StringComparer.Ordinal).Any(group => group.Value > 1))
            body.Fail("then", "must not describe different files with the same upload ID");
    }

    /// <summary>Refuses a transfer that the caller may not perform.</summary>
    public static Refusal? CheckCaller(AdHocCommand command, Actor actor) =>
        command.GetAllCommands().Any(item => item.Copy is { IsOutput: true }) && actor.Source != SessionSource.Person
            ? Refusal.Create(ApiError.Forbidden, "Only a person can save the values of a Secret.")
            : null;

    /// <summary>Replaces the last statement with its query, so that policy and the checks apply as to any read.</summary>
    private static (AdHocCommand Command, FileCopy Copy) ReadExport(JsonBody body, AdHocCommand command, FileCopy copy)
    {
        if (command.Secrets is not null)
            body.Fail("secrets", "cannot be combined with 'download'");
        if (SqlScript.SplitText(command.Text, isPostgres: true) is not [.. var settings, var last] || SqlExport.Parse(last) is not { } export)
        {
            body.Fail("command", "must end in COPY TABLE TO STDOUT or COPY (QUERY) TO STDOUT with 'download'");
            return (command, copy with { Export = "" });
        }

        var text = settings.IsEmpty ? export.Query : SqlScript.JoinTexts([.. settings, export.Query]);
        return (command with { Text = text }, copy with { Export = last });
    }

    private static void CheckTarget(JsonBody body, AdHocCommand command, FileCopy copy, string field)
    {
        if (!copy.NeedsCluster)
        {
            if (command.Text.Length > 0 || command.ListNamedTargets().Any())
                body.Fail(field, "cannot be combined with a command, a database, a cluster or another transfer");
            if (command.Hosts.IsEmpty)
                body.Fail("hosts", $"is required with '{field}'");
            return;
        }

        var hasOthers = command is not { Hosts.IsEmpty: true, Database: null, Target: null, Rollback: null };
        if (hasOthers || (command.Text.Length > 0 && !copy.IsOutput))
            body.Fail(field, "cannot be combined with hosts, a database, a rollback or another command in a cluster");
    }

    private static string? ReadObjectName(JsonBody body, string field, string description)
    {
        var name = body.ReadName(field, description, MaxPodLength);
        if (name is not null && !name.Split('.').All(part => KubernetesCluster.IsValidName(part, MaxPodLength)))
            body.Fail(field, "must consist of lowercase letters, digits, '-' and '.'");
        return name;
    }

    private static FileCopy ReadPlace(JsonBody body)
    {
        var path = body.ReadString("path", "The file's absolute path on the host, or its path in the pod", MaxPathLength, required: true);
        var pod = ReadObjectName(body, "pod", "The pod in the command's cluster and namespace, instead of hosts");
        var container = ReadObjectName(body, "container", "The pod's container (default: the one that kubectl selects)");
        if (container is not null && pod is null)
            body.Fail("container", "requires 'pod'");
        if (path is null)
            return new("");

        if (pod is not null)
        {
            if (path.Length == 0 || path.Any(char.IsControl) || path.Split('/').Contains(".."))
                body.Fail("path", "must be a path without '..' or control characters");
            return new(path) { Pod = pod, Container = container };
        }

        var plain = FileCopyCommand.NormalizePath(path);
        if (plain is null)
            body.Fail("path", "must be the absolute path of a file, without '..' or control characters");
        return new(plain ?? "");
    }

    private static FileCopy ReadUpload(JsonBody body)
    {
        var place = ReadPlace(body);
        var id = body.ReadName("id", "The ID under which you stored the content with PUT /api/v1/uploads/{id}", UploadedFile.IdLength, required: true);
        var name = body.ReadString("name", "The original file name, which approvers see", InputFile.MaxNameLength) ?? "file";
        var size = body.ReadInt32("size", "The size in bytes", 0, FileCopy.MaxBytes, required: true);
        var hash = body.ReadName("sha256", "The SHA-256 hash of the content, in lowercase hex", 64, required: true);
        var mode = body.ReadName("mode", "The permissions of a new file before the umask applies (default: 644)", 3) ?? "644";
        if (id is not null && !UploadedFile.IsValidId(id))
            body.Fail("id", $"must be {UploadedFile.IdLength} lowercase hex digits");
        if (!InputFile.IsValidFileName(name))
            body.Fail("name", "must be a file name without a directory or control characters");
        if (hash is not null && !InputFile.IsValidDigest(hash))
            body.Fail("sha256", "must be 64 lowercase hex digits");
        // A worker checks the hash along with the last chunk, and an empty file has none.
        if (size == 0 && hash != Convert.ToHexStringLower(SHA256.HashData([])))
            body.Fail("sha256", "must be the hash of an empty file if the size is 0");
        if (mode is not [>= '4' and <= '7', >= '0' and <= '7', >= '0' and <= '7'])
            body.Fail("mode", "must be three octal digits that let the owner read the file");
        return place with { Upload = new(id ?? "", name, size ?? 0, hash ?? "", mode) };
    }
}

using System.Formats.Tar;
using System.IO.Compression;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Policy.Documents;
using Cavra.Actors.Policy.Folders;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Redaction;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Clouds.Terraform;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Application.Copying;

/// <summary>Text that a typed command reads, and that its approval covers.</summary>
/// <param name="Name">The file's path in the command's folder, or <c>standard input</c>.</param>
/// <param name="Text">The content, with secrets masked. Null if it is not shown.</param>
/// <param name="Note">Why the content is not shown, or null.</param>
public sealed record CommandDocument(int StepNumber, string Name, string? Text, string? Note);

/// <summary>Reads the piped text and the named documents of typed commands. They are read on request, so no event or message has them.</summary>
public sealed class CommandDocumentReader(FileCopyService copies, StepFileReader files, PolicyDataProvider policy, RedactionRules redaction)
{
    private const int MaxDocuments = 20;
    private const int MaxNamedPaths = 2000;
    private const string InputName = "standard input";
    private const string SecretNote = "It can contain a secret, so it is not shown.";
    private const string UnreadableNote = "It is too large to show, or is not text.";
    private const string MissingNote = "It is no longer stored, or is not the requested content.";

    public async Task<List<CommandDocument>> ReadAsync(SessionView run, CancellationToken cancellationToken)
    {
        var documents = new List<CommandDocument>();
        foreach (var step in run.Steps.Where(step => run.RunbookId == AdHocCommand.RunbookId && !step.IsPreview))
        {
            var command = step.Command.ToString();
            if (PipedInput.Find(step.Files) is { } input && NamedDocumentFinder.ClassifyInput(command) is not DocumentUse.Data and var use)
                documents.Add(await ReadInputAsync(run, step, input, use, cancellationToken));
            if (step.LocalFiles is { } archive && command.Contains(LocalFiles.PipedManifestPath, StringComparison.Ordinal))
                documents.Add(await ReadManifestAsync(run, step, archive, cancellationToken));
            if (!step.Files.IsDefault && step.Files.FirstOrDefault(file => file.Input == InputFile.StepFolderInputName) is { } folder)
                documents.AddRange(await ReadFolderAsync(run, step, folder, cancellationToken));
        }

        return documents;
    }

    private static async Task<byte[]?> ExtractManifestAsync(byte[] archive, CancellationToken cancellationToken)
    {
        await using var reader = new TarReader(new GZipStream(new MemoryStream(archive), CompressionMode.Decompress));
        byte[]? content = null;
        var size = 0L;
        while (await reader.GetNextEntryAsync(copyData: false, cancellationToken) is { } entry)
        {
            size += Math.Max(entry.Length, LocalFiles.MaxUnpackedBytes / LocalFiles.MaxFiles / 2);
            if (size > 2L * LocalFiles.MaxUnpackedBytes)
                return null;
            // The last entry of a name is the one that the command gets.
            if (Path.GetFullPath(entry.Name, LocalFiles.Directory) != LocalFiles.PipedManifestPath)
                continue;
            content = new byte[Math.Min(entry.Length, PipedInput.MaxTextBytes + 1)];
            if (entry.DataStream is { } data)
                await data.ReadExactlyAsync(content, cancellationToken);
        }

        return content;
    }

    private async Task<CommandDocument> ReadInputAsync(
        SessionView run, StepView step, PipedInput input, DocumentUse use, CancellationToken cancellationToken)
    {
        if (step.Connector == TerraformSteps.ConnectorName)
            return new(step.StepNumber, "the requester's working copy", null, SecretNote);
        if (input.Size > PipedInput.MaxTextBytes)
            return new(step.StepNumber, InputName, null, UnreadableNote);
        if (await copies.FindUploadAsync(run.TenantId, run.RequestedBy, input.Id, input.Sha256, cancellationToken) is not { } content)
            return new(step.StepNumber, InputName, null, MissingNote);
        var namesCredentials = NamedDocumentFinder.NamesCredentialFile(step.Command.ToString(), policy.GetForTenant(run.TenantId));
        return Describe(step, InputName, content, isSecret: use == DocumentUse.Secret || namesCredentials);
    }

    private async Task<CommandDocument> ReadManifestAsync(SessionView run, StepView step, LocalFiles upload, CancellationToken cancellationToken)
    {
        try
        {
            var archive = await copies.FindUploadAsync(run.TenantId, run.RequestedBy, upload.Id, upload.Sha256, cancellationToken);
            if (archive is null || await ExtractManifestAsync(archive, cancellationToken) is not { } content)
                return new(step.StepNumber, InputName, null, MissingNote);

            // Only the dry run knows which of Helm's values become a Secret. Its diff shows the rest.
            var isForHelm = Actors.Runbooks.Kubernetes.KubeSecretFinder.MayCallHelm(step.Command.ToString());
            var bare = string.Concat(Encoding.UTF8.GetString(content).Where(character => character is not ('"' or '\'' or ' ' or '\r' or '\n')));
            return Describe(step, InputName, content, isSecret: isForHelm || bare.Contains("kind:Secret", StringComparison.Ordinal));
        }
        catch (Exception error) when (error is InvalidDataException or IOException or FormatException or ArgumentException)
        {
            return new(step.StepNumber, InputName, null, UnreadableNote);
        }
    }

    private async Task<List<CommandDocument>> ReadFolderAsync(SessionView run, StepView step, InputFile file, CancellationToken cancellationToken)
    {
        // The request already has a warning about a large folder.
        if (file.Size > InputFile.MaxBytes)
            return [];
        if (await files.LoadAsync(run.TenantId, run.RequestedBy, file, cancellationToken) is not { } archive)
            return [new(step.StepNumber, file.Name, null, MissingNote)];
        var folder = new FolderContent(archive);
        string[] commands = [step.Command.ToString(), step.Rollback?.Command?.ToString() ?? ""];
        var scripts = folder.ListScriptPaths(commands);
        var named = NamedDocumentFinder.ListPaths(commands.Concat(folder.ListShellScripts(commands).Select(script => script.Value)))
            .Where(each => each.Path.Length > 0 && !each.Path.Contains('\0', StringComparison.Ordinal)).Take(MaxNamedPaths)
            .SelectMany(each => folder.FindFiles(each.Path).Select(found => (found.Path, found.Content, each.Use)))
            .Where(each => each.Use != DocumentUse.Data && !scripts.Contains(each.Path))
            .GroupBy(each => each.Path, StringComparer.Ordinal).Select(uses => uses.MaxBy(each => each.Use)).ToList();
        var data = policy.GetForTenant(run.TenantId);
        var documents = new List<CommandDocument>();
        foreach (var (path, content, use) in named.Take(MaxDocuments))
            documents.Add(Describe(step, path, content.Span, use == DocumentUse.Secret || NamedDocumentFinder.IsCredentialFile(path, data)));
        if (named.Count > MaxDocuments)
            documents.Add(new(step.StepNumber, named[MaxDocuments].Path, null, $"This file and any others past the first {MaxDocuments} are not shown."));
        return documents;
    }

    private CommandDocument Describe(StepView step, string name, ReadOnlySpan<byte> content, bool isSecret)
    {
        if (isSecret)
            return new(step.StepNumber, name, null, SecretNote);
        if (PipedInput.DecodeText(content) is not { } text)
            return new(step.StepNumber, name, null, UnreadableNote);
        using var redactor = new Redactor(redaction);
        return new(step.StepNumber, name, redactor.MaskText(text), null);
    }
}

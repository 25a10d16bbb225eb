using System.ComponentModel;
using System.Formats.Tar;
using System.IO.Pipelines;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Execution.Commands;
using Cavra.Actors.WorkerAgent.Hosts.Copying;

namespace Cavra.Actors.WorkerAgent.Execution.Folders;

/// <summary>Sends what a command has changed in its copy of a folder as the run's download, in one tar archive.</summary>
internal sealed class CreatedFileSender(CommandInvocation invocation, string folder, TimeProvider time)
{
    private PlannedStep Planned => invocation.Step.Planned!;

    /// <summary>Returns the command's result, or a failure if its files cannot reach the requester.</summary>
    internal async Task<StepExecutionResult> SendAsync(StepExecutionResult result, CancellationToken cancellationToken)
    {
        var hasSucceeded = result.Outcome == StepOutcome.Succeeded;
        try
        {
            var archive = StepFolder.FindArchive(Planned);
            var source = invocation.Step.Files.First(file => file.Input == archive).SourcePath;
            var changes = new FolderChangeFinder(folder, cancellationToken).Find(source);
            if (hasSucceeded)
                await StreamAsync(changes, cancellationToken);
            else if (changes.Exists(change => change.Kind != FolderChangeKind.Directory))
                await invocation.Pump.WriteStatusAsync("the command failed, so no local file was saved or removed\n");
            return result;
        }
        catch (Exception error) when (error is IOException or InvalidDataException or UnauthorizedAccessException or Win32Exception
            or FormatException or OrchestratorClientException or OperationCanceledException)
        {
            var reason = cancellationToken.IsCancellationRequested ? StepReason.Cancelled : StepReason.ExpectationFailed;
            var detail = invocation.Step.Redactor.MaskText($"the command succeeded, but its files were not downloaded: {error.Message}");
            return hasSucceeded ? result with { Outcome = StepOutcome.Failed, Reason = reason, ExitCode = null, Detail = detail } : result;
        }
    }

    private async Task StreamAsync(List<FolderChange> changes, CancellationToken cancellationToken)
    {
        var files = changes.Where(change => change.Kind == FolderChangeKind.File).Select(change => change.Name).ToList();
        if (files.Sum(name => Math.Min(new FileInfo(Path.Combine(folder, name)).Length, int.MaxValue)) > FileCopy.MaxBytes)
            throw new IOException("they are larger than 1 GiB");
        foreach (var name in files)
            await CheckForCredentialsAsync(name, cancellationToken);

        using var download = new DownloadWriter(invocation.Step.CopyChunks!, new(invocation, time));
        var pipe = new Pipe();
        var packing = PackAsync(changes, pipe.Writer, cancellationToken);
        try
        {
            await download.CopyFromAsync(pipe.Reader.AsStream(), cancellationToken);
        }
        finally
        {
            await pipe.Reader.CompleteAsync();
            await packing;
        }

        await download.CompleteAsync(cancellationToken);
    }

    private async Task CheckForCredentialsAsync(string name, CancellationToken cancellationToken)
    {
        if (Planned.Copy!.RefusedPaths is { } refused && BoundedRegex.For(refused).IsMatch("/" + name))
            throw new IOException($"{name} is a credential file, which an AI agent cannot download");

        await using var content = File.OpenRead(Path.Combine(folder, name));
        using var scanner = invocation.Step.Redactor.OpenDetectionStream();
        var buffer = new byte[Math.Min(content.Length, 1 << 16)];
        while (await content.ReadAsync(buffer, cancellationToken) is > 0 and var length)
            scanner.Append(buffer.AsSpan(0, length));
        if (scanner.FirstFoundCredentialId is { } id)
            throw new IOException($"{name} contains the value of {id}");
    }

    private async Task PackAsync(List<FolderChange> changes, PipeWriter output, CancellationToken cancellationToken)
    {
        try
        {
            await using var writer = new TarWriter(output.AsStream(leaveOpen: true), TarEntryFormat.Pax, leaveOpen: true);
            foreach (var change in changes)
            {
                var entry = CreateEntry(change);
                await using var content = entry.DataStream ?? Stream.Null;
                await writer.WriteEntryAsync(entry, cancellationToken);
            }
        }
        finally
        {
            await output.CompleteAsync();
        }
    }

    private PaxTarEntry CreateEntry(FolderChange change)
    {
        if (change.Kind == FolderChangeKind.Directory)
            return new(TarEntryType.Directory, change.Name);
        if (change.Kind == FolderChangeKind.Removal)
            return new(TarEntryType.RegularFile, change.Name, [new(FolderEntryAttributes.Removed, "1")]);
        var file = new FileInfo(Path.Combine(folder, change.Name));
        return new(TarEntryType.RegularFile, change.Name)
        {
            ModificationTime = file.LastWriteTimeUtc > DateTime.UnixEpoch ? new(file.LastWriteTimeUtc) : DateTimeOffset.UnixEpoch,
            Mode = file.UnixFileMode,
            DataStream = file.OpenRead(),
        };
    }
}

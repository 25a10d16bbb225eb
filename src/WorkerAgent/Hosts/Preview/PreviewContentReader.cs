using System.Formats.Tar;
using System.Security.Cryptography;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Commands;
using Cavra.Actors.WorkerAgent.Hosts.Copying;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Hosts.Preview;

/// <summary>Provides the content that a preview needs from the worker: the step's own files, and the output of sed and printf.</summary>
/// <param name="label">Identifies this worker's sandboxes on the machine.</param>
internal sealed class PreviewContentReader(ISandboxLauncher launcher, StepExecution step, TimeProvider time, string label)
{
    /// <summary>The size of the largest file whose content is shown. <c>say_content</c> in <c>files.sh</c> has the same limit.</summary>
    internal const int MaxShownBytes = 256 * 1024;

    private const int MaxErrorBytes = 500;
    private readonly Dictionary<string, (UploadedFile File, byte[]? Content)> _uploads = new(StringComparer.Ordinal);

    /// <summary>Makes the uploads of the previewed steps available to <see cref="ReadStepFile"/>. Only small ones are transferred.</summary>
    internal async Task LoadUploadsAsync(CancellationToken cancellationToken)
    {
        foreach (var owner in step is { IsPreview: true, PreviewedStep: { } previewed } ? [previewed] : step.LaterSteps)
        {
            if (owner.Copy?.Upload is not { } file)
                continue;
            try
            {
                var chunks = UploadReader.ReadChunksAsync(step.CopyChunks!.ForStep(owner.Number), file, cancellationToken);
                _uploads[file.SourcePath] = (file, file.Size > MaxShownBytes ? null : await chunks.FirstOrDefaultAsync([], cancellationToken));
            }
            catch (Exception error) when (error is OrchestratorClientException or OperationCanceledException)
            {
                throw new PreviewException($"{file.Name} is unavailable: {error.Message}");
            }
        }
    }

    /// <summary>Returns an input file or a file in the step's folder, as it will be on the host.</summary>
    internal HostFile ReadStepFile(string path, HostUser user)
    {
        var file = new HostFile(HostFileKind.File) { User = user.User, Group = user.Group, Mode = FileModes.ReadWrite & ~user.Umask };
        if (_uploads.TryGetValue(path, out var upload))
        {
            var mode = (UnixFileMode)Convert.ToInt32(upload.File.Mode, 8);
            return file with { Mode = mode, Size = upload.File.Size, Digest = upload.File.Sha256, Content = upload.Content };
        }

        if (step.Files.FirstOrDefault(candidate => candidate.Input.Path == path) is { } input)
        {
            using var content = input.OpenContent();
            return AddContent(file, content, input.Input.Size);
        }

        if (step.Files.LastOrDefault(candidate => candidate.Input.Input == InputFile.StepFolderInputName) is { } folder)
        {
            using var archive = new TarReader(File.OpenRead(folder.SourcePath));
            while (archive.GetNextEntry() is { } entry)
            {
                if (entry.EntryType == TarEntryType.RegularFile && Path.GetFullPath(entry.Name, StepFolder.CopyPath) == path)
                    return AddContent(file with { Mode = entry.Mode }, entry.DataStream ?? Stream.Null, entry.Length);
            }
        }

        throw new PreviewException($"{path} is not a regular file of the step");
    }

    /// <summary>Runs a program in a sandbox without network access or credentials. Returns null if its output is too large to show.</summary>
    internal async Task<byte[]?> FilterAsync(ImmutableArray<string> argv, byte[] input, bool usesUtf8, CancellationToken cancellationToken)
    {
        var request = new SandboxRequest
        {
            Profile = step.Profile,
            Argv = ["env", usesUtf8 ? "LC_ALL=C.UTF-8" : "LC_ALL=C", .. argv],
            WorkFolder = step.WorkFolder,
            IsWorkFolderReadOnly = true,
            HasInput = true,
            Label = label,
        };
        using var deadline = new CancellationTokenSource(step.Timeout, time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        var process = await StartAsync(request, cancellationToken);
        await using var registration = linkedCts.Token.Register(process.Kill);
        using var output = new MemoryStream();
        using var error = new MemoryStream();
        if (process.IsWaitingForRelease)
            process.Release();
        var isComplete = process.Output.CopyWithLimitAsync(output, MaxShownBytes);
        await Task.WhenAll(WriteInputAsync(process.Input!, input), isComplete, process.Error.CopyWithLimitAsync(error, MaxErrorBytes));
        var exit = await process.Completion;
        await CommandStopper.CloseStreamsAsync(process);
        if (exit.ExitCode != 0)
            throw new PreviewException($"{argv[0]} did not succeed in the preview. {Encoding.UTF8.GetString(error.ToArray())}".TrimEnd());
        return await isComplete ? output.ToArray() : null;
    }

    private static HostFile AddContent(HostFile file, Stream source, long size)
    {
        if (size > MaxShownBytes)
            return file with { Digest = Convert.ToHexStringLower(SHA256.HashData(source)) };
        var content = new byte[size];
        source.ReadExactly(content);
        return file with { Content = content, Digest = HostFile.ComputeDigest(content) };
    }

    private static async Task WriteInputAsync(Stream target, byte[] input)
    {
        try
        {
            await using (target)
                await target.WriteAsync(input);
        }
        catch (IOException)
        {
            // The program can end before it has read everything.
        }
    }

    private async Task<SandboxedProcess> StartAsync(SandboxRequest request, CancellationToken cancellationToken)
    {
        try
        {
            return await launcher.StartSandboxAsync(request, cancellationToken);
        }
        catch (Exception error) when (error is SandboxException or OperationCanceledException)
        {
            throw new PreviewException($"the preview's sandbox did not start: {error.Message}");
        }
    }
}

using Cavra.Actors.Cli.Clouds;
using Cavra.Actors.Cli.Copying;
using Cavra.Actors.Cli.Wrap.Calls;
using Cavra.Actors.Cli.Wrap.Clouds;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Runbooks.Clouds.Terraform;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Wrap.Terraform;

/// <summary>Translates a call of <c>tofu</c> or <c>terraform</c> into the built-in step, which gets the working copy as sealed input.</summary>
internal sealed class TerraformDropIn(CallContext context, InventoryCloud cloud, WorkingDirectory directory)
{
    /// <summary>With <c>-detailed-exitcode</c>, a plan that has changes ends with this code.</summary>
    private const int ChangesExitCode = 2;

    internal static DropIn Create(string program) => new(program, (context, words) => TranslateAsync(context, program, words))
    {
        IsOffline = words => LocalCommands.IsOffline(program, words),
        RunLocally = (console, words) => LocalCommands.TryRun(console, program, words),
    };

    private static async Task<WrappedCall> TranslateAsync(CallContext context, string program, string[] words)
    {
        var command = LocalCommands.Parse(context.Console, program, words)!;
        var inventory = await context.Api.Client.Clouds.ListAsync(context.Api.CancellationToken).ToListAsync(context.Api.CancellationToken);
        var cloud = new CloudSelector(context, program, new([])).Select(inventory);
        var dropIn = new TerraformDropIn(context, cloud, new(context.Console, command));
        return command is { Verb: "apply", Operands: [var file] } ? dropIn.ApplySavedPlan(command, file) : await dropIn.SendModuleAsync(command);
    }

    /// <summary>The worker plans the saved files again, and asks for approval only if that gives the saved plan.</summary>
    private WrappedCall ApplySavedPlan(TerraformCommand typed, string file)
    {
        var saved = SavedPlan.Read(directory.GetFullPath(file));
        if (saved.Cloud != cloud.Name)
            throw new CliFailureException($"{file} is a plan for the cloud {saved.Cloud}, and not for {cloud.Name}, so nothing was sent.");

        var planned = saved.Command.Without(TerraformOptions.PrintDigest, "-detailed-exitcode", "-lock", "-json") with { Verb = "apply" };
        var options = typed.Without("-var", "-var-file").Options;
        var command = planned.With([.. options, $"{TerraformOptions.ExpectedDigest}={saved.Digest}"]);
        return CreateCall(command, saved.Archive, saved.Archive, notice: $"sending the files that {file} was planned from, sealed");
    }

    private async Task<WrappedCall> SendModuleAsync(TerraformCommand typed)
    {
        var planFile = typed.Verb == "plan" ? typed.Find("-out") : null;
        var command = planFile is null ? typed : typed.Without("-out").With(TerraformOptions.PrintDigest);
        if (command.Directory is { } path && Path.IsPathRooted(path))
            command = command with { Directory = Path.GetRelativePath(context.Console.CurrentDirectory, path) };

        var archive = new ModuleArchive(context, directory);
        command = archive.AddVariables(AddState(command));
        Check(command);
        await archive.AddModuleAsync();
        var content = archive.Pack();
        var call = CreateCall(command, content, archive.ComputeHash(), archive.Describe());
        if (planFile is not null)
            return SavePlan(call, new(cloud.Name, command, content), planFile);
        return command.Verb is "workspace select" or "workspace new" ? SelectWorkspace(call, command) : call;
    }

    private TerraformCommand AddState(TerraformCommand command)
    {
        var workspace = command.Find(TerraformOptions.Workspace) ?? directory.Workspace;
        command = command.Without(TerraformOptions.Workspace).With($"{TerraformOptions.Workspace}={workspace}");
        if (directory.IsNewWorkspace(workspace) && (command.IsApply || command.Verb is "plan" or "import"))
            command = command.With(TerraformOptions.NewState);
        return directory.FindLocation() is { } location ? command.With($"{TerraformOptions.Location}={location}") : command;
    }

    private void Check(TerraformCommand command)
    {
        if (command.FindProblem() is { } problem)
            throw new CliFailureException($"nothing was sent. {problem}");
        if (command.Verb is "workspace select" or "workspace new" && (command.Operands.Length != 1 || directory.IsWorkspaceOverridden))
            throw new ProgramFailureException("name exactly one workspace, and unset TF_WORKSPACE");
        if (!directory.MayHaveRemoteState())
            throw new CliFailureException("the module needs a remote backend, because local state would stay on the worker. Nothing was sent.");
    }

    /// <param name="identity">The same for every call that sends the same files and variables.</param>
    private WrappedCall CreateCall(TerraformCommand command, byte[] archive, byte[] identity, string notice)
    {
        var text = ShellQuoting.FormatCommand(command.ToWords());
        if (CommandAnalysis.PlainCommandParser.Parse(text) is null)
            throw new CliFailureException("an argument has a single quote or a line break, or there are too many, so nothing was sent.");

        var request = new CommandOfHandRequest { Command = text, Target = CloudCommands.ToTarget(cloud.Name) };
        var fingerprint = WrappedCall.ComputeFingerprint(context.Settings.Id, [cloud.Name, text], identity);
        PreparedUpload? upload = null;
        return new(context.SelectTicket(cloud.Environment), fingerprint, PrepareAsync)
        {
            Effect = command.IsRead ? CallEffect.Read : CallEffect.Change,
            RunsModule = true,
            ToleratesMasks = !command.IsRead || (command.Verb == "plan" && !command.IsSet("-json")),
            OtherSuccessCode = command.Verb == "plan" && command.IsSet("-detailed-exitcode") ? ChangesExitCode : null,
            FinishAsync = _ => upload?.ReleaseAsync(context.Api) ?? Task.CompletedTask,
        };

        async Task<CommandOfHandRequest> PrepareAsync()
        {
            context.Notify(notice);
            using var rest = new MemoryStream(archive, 1, archive.Length - 1, writable: false);
            upload = await new Runs.AdHoc.PipedData(archive[..1], rest).UploadAsync(context.Api, request);
            return request;
        }
    }

    private WrappedCall SavePlan(WrappedCall call, SavedPlan plan, string file)
    {
        var output = new StringBuilder();
        var recording = call with
        {
            TranslateOutput = text =>
            {
                output.Append(text);
                return text;
            },
        };
        return Finish(recording, () => plan.WithOutput(output.ToString()).Write(directory.GetFullPath(file)));
    }

    private WrappedCall SelectWorkspace(WrappedCall call, TerraformCommand command) =>
        Finish(call, () => directory.SelectWorkspace(command.Operands[0], isNew: !command.IsRead));

    private static WrappedCall Finish(WrappedCall call, Action finish) => call with
    {
        FinishAsync = run =>
        {
            finish();
            return call.FinishAsync!(run);
        },
    };
}

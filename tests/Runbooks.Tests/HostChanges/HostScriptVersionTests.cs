using Cavra.Actors.Policy;
using Cavra.Actors.Runbooks.HostChanges;
using Cavra.Actors.Runbooks.StepConnectors.Ssh;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Tests.HostChanges;

/// <summary>Pins the scripts that login certificates cover. See <see cref="HostScriptVersion"/> before you change a hash.</summary>
public sealed class HostScriptVersionTests
{
    /// <summary>The hashes come from the assemblies of the release with format level 8, and never change.</summary>
    [Theory]
    [InlineData("inspect", "78c982efd1674685fdc55e64b3dc47aaf18b5d3da2635ac304c28f8ce55b49a8")]
    [InlineData("save", "f14842cb79a806093231af27c3b5239a697c1df569f2ee21395a82423a63d790")]
    [InlineData("previewed", "bb3f1e45004be3dfd6027ca1bca1a12711557e3fee5cce589781b795ea234531")]
    [InlineData("restore", "f9f8fde2c83c97dc63cc38346686d9925ccea08f64a24c7e4ef04e8eb88b6bfe")]
    public void Certificate_ScriptOfLevel8Worker_IsAllowed(string use, string hash) => GetForcedCommand(use).ShouldContain(hash);

    /// <summary>Update these hashes only until this version is released.</summary>
    [Theory]
    [InlineData("inspect", "f1aa0106f66869ba8c3f45b925c9d6d9a7d3550ecae027508ede5b008d958df0")]
    [InlineData("previewed", "010910258ba0f5417e0c55ca1420d1b9b29d44d5296e312d9bdfad96c43dce1a")]
    [InlineData("observe", "f7f48f50b12b145b535dabb7ebd6b212d89c3d185919113d6595f1e993ac758f")]
    public void Certificate_CurrentScript_IsThePinnedOne(string use, string hash)
    {
        var command = GetForcedCommand(use);

        command.ShouldContain(hash, customMessage: command);
    }

    private static string GetForcedCommand(string use)
    {
        var host = new PlannedHost { Name = "web", Address = "web", User = "deploy", KeyCredential = "", HostKeys = [], Certificate = true };
        var command = new StepCommand { Argv = ["true"] };
        var step = new PlannedStep
        {
            Number = 1,
            Name = "",
            Phase = StepPhase.Main,
            Command = command,
            SandboxProfile = "",
            Decision = new() { Verdict = Verdict.Allow, Reason = "", Revision = "" },
            Digest = "",
            IsDryRun = use == "inspect",
            Preview = use == "previewed" ? new(command, [], "") { IsAuto = true } : null,
            Rollback = new(command, 60, []) { Automatic = true },
            HostChange = use == "observe" ? null : new() { Account = "root", Items = [new("write", "/etc/a"), new("service", "web", "stop")] },
        };
        return SshConnector.GetForcedCommand(HostChangeScript.CreateCertifiedCall(step, "1-0", host, use == "restore", "nonce"), host);
    }
}

using System.Diagnostics;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Native;

namespace Cavra.Actors.WorkerAgent.Tests.Sandbox;

/// <summary>Tests the AppArmor profiles. The tests parse the profiles but never load them into the kernel.</summary>
[Trait("Tier", "Slow")]
public sealed class AppArmorTests(SandboxFixture sandbox) : IClassFixture<SandboxFixture>
{
    /// <summary><c>apparmor_parser</c> before version 4 fails on the <c>userns</c> rule.</summary>
    [Theory]
    [InlineData("! grep -q userns", false)]
    [InlineData("grep -q userns", true)]
    public void BuildProfileText_IncludesUsernsOnlyIfParserSupportsIt(string parserScript, bool expectsUserns)
    {
        var program = CreateExecutableScript(parserScript);

        AppArmorProfileManager.BuildProfileText(program).Contains("  userns,\n", StringComparison.Ordinal).ShouldBe(expectsUserns);
    }

    [ParserFact]
    public void BuildProfileText_InstalledParser_AcceptsProfile() =>
        AppArmorProfileManager.CanParseProfile(AppArmorProfileManager.ParserPath!, AppArmorProfileManager.BuildProfileText()).ShouldBeTrue();

    /// <summary>
    /// On this kernel, an unknown AppArmor label makes the start fail. The failure proves that the launcher applied a label for the sandbox
    /// profile.
    /// </summary>
    [Theory]
    [InlineData("prod-critical")]
    [InlineData("prod-standard")]
    [InlineData("staging-standard")]
    [InlineData("dev-flex")]
    public async Task StartSandbox_AnySandboxProfile_AppliesAppArmorLabel(string profile)
    {
        var bubblewrap = MachineSandboxSupport.FindProgram("bwrap", null)!;
        var launcher = new BubblewrapSandboxLauncher(
            bubblewrap, sandbox.CreateWorkFolder(), null, StepUser.CreateIfRoot(StepUser.DefaultId), appArmorProfile: "cavra_no_such_profile");

        var error = await Should.ThrowAsync<SandboxException>(
            () => launcher.StartSandboxAsync(sandbox.CreateRequest(profile, "true"), CancellationToken.None));

        error.Message.ShouldContain("namespace or AppArmor profile");
    }

    [Fact]
    public void GetUserNamespaceAdvice_NamespacesRestricted_SuggestsProfile()
    {
        var settingFile = Path.Combine(sandbox.CreateWorkFolder(), "restrict");
        File.WriteAllText(settingFile, "1\n");
        AppArmorProfileManager.GetUserNamespaceAdvice(settingFile).ShouldContain("AppArmor profile");
        AppArmorProfileManager.LoadCommand.ShouldContain("--apparmor-profile | sudo tee /etc/apparmor.d/cavra");
        File.WriteAllText(settingFile, "0\n");
        AppArmorProfileManager.GetUserNamespaceAdvice(settingFile).ShouldBeEmpty();
        AppArmorProfileManager.GetUserNamespaceAdvice(settingFile + "-missing").ShouldBeEmpty();
    }

    [Theory]
    [InlineData("echo bubblewrap 0.6.2", "is bubblewrap 0.6.2, but 0.7 or newer is required")]
    [InlineData("echo something else", "is not bubblewrap")]
    [InlineData("exit 1", "is not bubblewrap")]
    [InlineData("echo bubblewrap 0.7.0", null)]
    [InlineData("echo bubblewrap 0.11.0", null)]
    public async Task CheckVersion_OldOrUnknownBubblewrap_ReturnsProblem(string script, string? expectedProblem)
    {
        var actualProblem = await BubblewrapVersionChecker.CheckVersionAsync(CreateExecutableScript(script));

        if (expectedProblem is null)
            actualProblem.ShouldBeNull();
        else
            actualProblem!.ShouldContain(expectedProblem);
    }

    private string CreateExecutableScript(string text)
    {
        var path = Path.Combine(sandbox.CreateWorkFolder(), "program");
        // Write the file from another process. If this process had it open for writing, a concurrently forked child could inherit the
        // descriptor, and executing the file would fail.
        using var writer = Process.Start("/bin/sh", ["-c", "printf '#!/bin/sh\n%s\n' \"$1\" >\"$0\" && chmod 700 \"$0\"", path, text]);
        writer.WaitForExit();
        return path;
    }

    /// <summary>Marks a test that is skipped if <c>apparmor_parser</c> is not installed.</summary>
    [AttributeUsage(AttributeTargets.Method)]
    private sealed class ParserFactAttribute : FactAttribute
    {
        public ParserFactAttribute() => Skip = AppArmorProfileManager.ParserPath is null ? "needs apparmor_parser (package apparmor)" : null;
    }
}

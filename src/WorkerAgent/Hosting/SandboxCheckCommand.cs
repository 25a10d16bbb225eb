using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Native;

namespace Cavra.Actors.WorkerAgent.Hosting;

/// <summary>
/// Implements <c>worker --check-sandbox</c>, which prints the sandbox profiles that this machine supports. Exits with 0 if every profile is
/// available and passes verification.
/// </summary>
internal static class SandboxCheckCommand
{
    internal const string ModeArgument = "--check-sandbox";

    /// <summary>Runs the check and returns the exit code.</summary>
    /// <param name="arguments">An optional folder for the test sandboxes. A temporary folder is used by default.</param>
    internal static Task<int> RunAsync(string[] arguments) =>
        DiagnosticCheckRunner.RunInScratchFolderAsync(CheckAllProfilesAsync, arguments is [var folder, ..] ? Path.GetFullPath(folder) : null);

    private static async Task<int> CheckAllProfilesAsync(string folder)
    {
        try
        {
            var options = new WorkerAgentOptions
            {
                Name = "check",
                DataFolder = folder,
                MacAssumed = Environment.GetEnvironmentVariable("CAVRA_SANDBOX__MAC") == "available",
                UsesContainerLimits = WorkerAgentOptionsReader.ReadLimits(Environment.GetEnvironmentVariable("CAVRA_SANDBOX__LIMITS")),
            };
            var setup = await SandboxInfrastructure.CreateAsync(options, TimeProvider.System);
            Console.WriteLine(
                $"{setup.Launcher.Description}, {(setup.Launcher.User is { } user ? $"steps run as user {user.Id}" : $"steps run as user {LibC.GetEffectiveUserId()}")}"
            );
            var failedCount = 0;
            foreach (var profile in SandboxProfile.Names.Select(name => SandboxProfile.FindByName(name)!))
                failedCount += await VerifyAndPrintProfileAsync(setup, profile) ? 0 : 1;
            setup.Cgroups?.RemoveFolders();
            return failedCount == 0 ? 0 : 1;
        }
        catch (WorkerStartupException error)
        {
            Console.WriteLine(error.Message);
            return 2;
        }
    }

    private static async Task<bool> VerifyAndPrintProfileAsync(SandboxInfrastructure setup, SandboxProfile profile)
    {
        var missing = setup.Machine.CheckControls(profile).Where(check => !check.IsAvailable).ToList();
        foreach (var check in missing)
            Console.WriteLine($"{profile.Name}: {(check.IsRequired ? "missing" : "without")} {check.Name}: {check.Detail}");
        var proof = await setup.Proofs.VerifyProfileAsync(profile);
        foreach (var result in proof.Results.Where(result => result.Failure is not null))
            Console.WriteLine(
                $"{profile.Name}: {(result.IsInconclusive ? "unproven" : "broken")} {result.Control}: probe {result.Name}: {result.Failure}");
        var isVerified = proof.FirstFailure is null;
        if (isVerified)
            Console.WriteLine($"{profile.Name}: verified: all {proof.Results.Length} sandbox escape attempts were blocked");
        return isVerified && !missing.Any(check => check.IsRequired);
    }
}

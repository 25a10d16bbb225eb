using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Native;

namespace Cavra.Actors.WorkerAgent.Hosting;

/// <summary>
/// Implements <c>worker --check-sandbox</c>, which prints the sandbox profiles that this machine supports. Exits with 0 if every profile is
/// available and passes verification.
/// </summary>
internal static class SandboxReport
{
    internal const string Verb = "--check-sandbox";

    /// <summary>Runs the check and returns the exit code.</summary>
    /// <param name="arguments">An optional folder for the test sandboxes. A temporary folder is used by default.</param>
    internal static Task<int> Run(string[] arguments) => MachineLook.Run(Look, arguments is [var given, ..] ? Path.GetFullPath(given) : null);

    private static async Task<int> Look(string folder)
    {
        try
        {
            var options = new AgentOptions
            {
                Name = "check",
                DataFolder = folder,
                MacAssumed = Environment.GetEnvironmentVariable("CAVRA_SANDBOX__MAC") == "available",
            };
            var setup = await SandboxSetup.Open(options, TimeProvider.System);
            Console.WriteLine(
                $"{setup.Launcher.Description}, {(setup.Launcher.User is { } user ? $"steps run as user {user.Id}" : $"steps run as user {LibC.EffectiveUser()}")}"
            );
            var failed = 0;
            foreach (var profile in SandboxProfile.Names.Select(name => SandboxProfile.Find(name)!))
                failed += await Report(setup, profile) ? 0 : 1;
            setup.Cgroups?.Close();
            return failed == 0 ? 0 : 1;
        }
        catch (AgentStartException error)
        {
            Console.WriteLine(error.Message);
            return 2;
        }
    }

    private static async Task<bool> Report(SandboxSetup setup, SandboxProfile profile)
    {
        var missing = setup.Machine.Check(profile).Where(check => !check.Ok).ToList();
        foreach (var check in missing)
            Console.WriteLine($"{profile.Name}: {(check.Required ? "missing" : "without")} {check.Name}: {check.Detail}");
        var proof = await setup.Proofs.Prove(profile);
        foreach (var result in proof.Results.Where(result => result.Broken is not null))
            Console.WriteLine($"{profile.Name}: {(result.IsOpen ? "unproven" : "broken")} {result.Control}: probe {result.Name}: {result.Broken}");
        var holds = proof.Broken is null;
        if (holds)
            Console.WriteLine($"{profile.Name}: proven, {proof.Results.Length} probes blocked");
        return holds && !missing.Any(check => check.Required);
    }
}

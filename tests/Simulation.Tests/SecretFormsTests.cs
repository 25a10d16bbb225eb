namespace Cavra.Actors.Simulation;

/// <summary>
/// Tests the secret detector that checks invariant I7. The simulator cannot report a leak in an encoding that the detector misses.
/// </summary>
public class SecretFormsTests
{
    private const string Secret = "Gh+7/k=_w-2@p%Q";
    private readonly SecretLeakDetector _forms = new([Secret]);

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    [InlineData(6)]
    public void E02_Detector_EachPlantedEncoding_IsFound(int kind) => _forms.FindLeakedEncoding("before " + SecretLeakDetector.EncodeSecret(Secret, kind) + " after").ShouldNotBeNull();

    [Fact]
    public void I7_Output_UnredactedSecret_ReportsViolation()
    {
        using var context = new SimulationContext(1, SimulationScope.Full);
        context.CheckForSecrets("a frame", "ok");
        context.Violations.ShouldBeEmpty();

        context.CheckForSecrets("a frame", "password=" + context.Secrets.Values[0]);

        context.Violations.ShouldHaveSingleItem().ShouldStartWith("I7: a secret (plain) in a frame");
    }

    [Fact]
    public void E01_Redactor_PrintedSecretAtAnySplit_IsMasked()
    {
        using var secrets = new SimulatedSecrets(new SeededRandom(7));
        for (var seed = 1; seed <= 300; seed++)
        {
            var printed = SimulatedProcessOutput.Generate(new SeededRandom(seed), secrets.Values, 3);
            using var stream = secrets.OpenRedactionStream();
            var output = new StringBuilder();
            foreach (var piece in printed.Chunks) output.Append(Encoding.UTF8.GetString(stream.Append(Encoding.UTF8.GetBytes(piece))));
            output.Append(Encoding.UTF8.GetString(stream.Complete()));

            secrets.LeakDetector.FindLeakedEncoding(output.ToString()).ShouldBeNull($"seed {seed}: {string.Join('|', printed.Chunks)}");
            if (printed.HasSecret) output.ToString().ShouldContain("***");
        }
    }
}

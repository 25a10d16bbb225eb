namespace Cavra.Actors.Simulation;

/// <summary>
/// Tests the secret detector that checks invariant I7. The simulator cannot report a leak in an encoding that the detector misses.
/// </summary>
public class SecretFormsTests
{
    private const string Secret = "Gh+7/k=_w-2@p%Q";
    private readonly SecretForms _forms = new([Secret]);

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    [InlineData(6)]
    public void E02_EachPlantedForm_IsSeen(int kind) => _forms.In("before " + SecretForms.Encode(Secret, kind) + " after").ShouldNotBeNull();

    [Fact]
    public void I7_WithoutTheRedactor_EveryRunWithASecretIsObjectedTo()
    {
        using var run = new RunContext(1, RunScope.Whole);
        run.Shown("a frame", "ok");
        run.Violations.ShouldBeEmpty();

        run.Shown("a frame", "password=" + run.Secrets.Values[0]);

        run.Violations.ShouldHaveSingleItem().ShouldStartWith("I7: a secret (plain) in a frame");
    }

    [Fact]
    public void E01_TheRealRedactor_HidesAPrintedSecret_WhereverItIsCut()
    {
        using var secrets = new PlantedSecrets(new Dice(7));
        for (var seed = 1; seed <= 300; seed++)
        {
            var printed = PrintedText.Draw(new Dice(seed), secrets.Values, 3);
            using var stream = secrets.Open();
            var shown = new StringBuilder();
            foreach (var piece in printed.Pieces) shown.Append(Encoding.UTF8.GetString(stream.Append(Encoding.UTF8.GetBytes(piece))));
            shown.Append(Encoding.UTF8.GetString(stream.Complete()));

            secrets.Forms.In(shown.ToString()).ShouldBeNull($"seed {seed}: {string.Join('|', printed.Pieces)}");
            if (printed.HasSecret) shown.ToString().ShouldContain("***");
        }
    }
}

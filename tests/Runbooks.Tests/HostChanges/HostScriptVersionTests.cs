using Cavra.Actors.Hosts.Scripts;
using Cavra.Actors.Runbooks.StepConnectors.Ssh;

namespace Cavra.Actors.Runbooks.Tests.HostChanges;

/// <summary>Pins the scripts that login certificates cover. See <see cref="HostScriptVersion"/> if a test fails.</summary>
public sealed class HostScriptVersionTests
{
    /// <summary>The hashes come from the assemblies of the release with format level 8, and never change.</summary>
    [Theory]
    [InlineData("inspect", "78c982efd1674685fdc55e64b3dc47aaf18b5d3da2635ac304c28f8ce55b49a8")]
    [InlineData("save", "f14842cb79a806093231af27c3b5239a697c1df569f2ee21395a82423a63d790")]
    [InlineData("previewed", "bb3f1e45004be3dfd6027ca1bca1a12711557e3fee5cce589781b795ea234531")]
    [InlineData("restore", "f9f8fde2c83c97dc63cc38346686d9925ccea08f64a24c7e4ef04e8eb88b6bfe")]
    public void Certificate_ScriptOfLevel8Worker_IsAllowed(string use, string hash) => GetForcedCommand(use).ShouldContain(hash);

    /// <summary>The hashes come from the assemblies of release 1.0.0, and never change.</summary>
    [Theory]
    [InlineData("inspect", "f1aa0106f66869ba8c3f45b925c9d6d9a7d3550ecae027508ede5b008d958df0")]
    [InlineData("save", "010910258ba0f5417e0c55ca1420d1b9b29d44d5296e312d9bdfad96c43dce1a")]
    [InlineData("save file", "ab4c02b69fca8bd021b93bd7c0690140ed6b498a3f1943c1108f46738df31b37")]
    [InlineData("save trees", "4c7062296d4c9131094efb835adff66ede19ca812c04526d75712fd0f41cdc64")]
    [InlineData("previewed", "010910258ba0f5417e0c55ca1420d1b9b29d44d5296e312d9bdfad96c43dce1a")]
    [InlineData("restore", "198e6fa881be44b273d412a148726ead4fac7e146134532eba80ecaf396d1b86")]
    [InlineData("observe", "f7f48f50b12b145b535dabb7ebd6b212d89c3d185919113d6595f1e993ac758f")]
    [InlineData("undo", "29f4c56cb121767e560630528032a5ac2d12841c818b07fc5b317ee7afe78d99")]
    [InlineData("sources", "1bc00e9688ef2f5acebeb8e4beffa8a1c9467626165b334ff4f9101e39819fd3")]
    [InlineData("check", "8331c0e22b4e81cb9bed74bcc5763c8e0b778dd51ea8f69cdb313c7f09c64841")]
    [InlineData("list", "f010cab0253e43916be1961e2ff93b2d9e80c0de83d5e89e1d35e93d4ad2ae11")]
    [InlineData("limit", "7ed36aeaa9648ca47d3d7fb7b77b3cf865621918ea57276a78e4f3a6442ba5e4")]
    [InlineData("open", "3238cee1b695689aea5a58952557e8062226d759b873c95e9e1a82142e7bb4e7")]
    [InlineData("edit", "55fc291cc5b95bf606d12aa9671c25055c0e1189a594944e770a29791bd580ac")]
    [InlineData("upload", "45e63f7736d618aa5ac6ee80ebd9089ffffd5b5df4df12d8befff5f99fd6b098")]
    [InlineData("download", "773678f46cfaf9adfe67c9168f2cd0709698bb13624fde9bbccaab127f2eaaa8")]
    [InlineData("guard", "def8af0a16b933a4ec9ba5f548f9c92ef60f9371f0dd0768c39890cc53bfd6c0")]
    [InlineData("guard edit", "150cdcc5964c13629767a10ec28fa4dc94c72364ee9863ba50efda4439208913")]
    [InlineData("guarded save", "d9f628982d20bc3885928ee8dfe1c8c10d53209ef6ab674c1070404265bd6831")]
    [InlineData("guarded step", "ddd48fca2df869f565751cfae54c670cfea5b658583f5b61d3c96f98f61be9d5")]
    public void Certificate_ScriptOfLevel9Worker_IsAllowed(string use, string hash) =>
        GetForcedCommand(use).ShouldContain(hash, customMessage: "keep the released text, as HostScriptVersion describes");

    /// <summary>Writes the record of a release, and removes from the previous record what has not changed since.</summary>
    [Fact]
    public void RecordRelease_CurrentScripts_CanBeReadBack()
    {
        var names = typeof(HostScriptVersion).Assembly.GetManifestResourceNames()
            .Where(name => name.StartsWith("changes/", StringComparison.Ordinal))
            .Select(name => Path.GetFileNameWithoutExtension(name))
            .Concat(["protection", "access-files"]);
        var scripts = names.ToDictionary(name => name, name => HostScriptVersion.Current.Load(name));

        var record = HostScriptRecord.Format(scripts);

        HostScriptRecord.Parse(record).ShouldBe(scripts, ignoreOrder: true);
        if (!int.TryParse(Environment.GetEnvironmentVariable("CAVRA_RECORD_FORMAT"), out var level) || File.Exists(GetRecordPath(level)))
            return;
        var previous = HostScriptRecord.Read(level - 1);
        var added = scripts.Keys.Except(previous.Keys).Select(name => KeyValuePair.Create(name, ""));
        File.WriteAllText(GetRecordPath(level), record);
        File.WriteAllText(GetRecordPath(level - 1), HostScriptRecord.Format(previous.Except(scripts).Concat(added)));
    }

    private static string GetRecordPath(int level) =>
        Path.Combine(Testing.RepositoryPaths.Root, $"src/Core/Hosts/Scripts/Released/{level}.txt");

    private static string GetForcedCommand(string use)
    {
        var (step, purpose) = CertifiedCallSamples.Get(use);
        var calls = new CertifiedCallFactory(new() { Step = step, RunKey = "1-0" }, purpose, isRollback: use == "restore", "nonce");
        return calls.GetForcedCommand(CertifiedCallSamples.Host);
    }
}

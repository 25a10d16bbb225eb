using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Presets;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Suggestions;
using Cavra.Actors.Policy.Workers;

namespace Cavra.Actors.Presets;

/// <summary>A policy from release 1.3.0 or earlier becomes no looser, and a new one has the whole preset.</summary>
public sealed class StoredPresetTests
{
    private const string Bare = "preset: team\n";

    [Fact]
    public void Load_BareTeam_HasWhatSetupUsedToWrite() => Load(Bare).Settings.ShouldBe(LoadStored(WrittenPresetSettings.TeamPolicyText).Settings);

    [Fact]
    public void LoadStored_BareTeam_GainsOnlyTheStricterSetting()
    {
        var stored = LoadStored(Bare);

        stored.Settings.ProtectsRootLogins.ShouldBeTrue();
        stored.WithheldSettings.ShouldBe(WrittenPresetSettings.All.Where(setting => setting.Name != "root_logins"), ignoreOrder: true);
        PresetDescriber.DescribeChange(stored, Load(Bare)).ShouldHaveSingleItem().ShouldContain("read_grants: offer");
        PresetDescriber.DescribeChange(Load(Bare), stored).ShouldBeEmpty();
    }

    [Theory]
    [InlineData(Bare)]
    [InlineData("preset: team # ours\r\nsettings:\r\n    root_logins: ordinary\r\n")]
    [InlineData("settings: {read_grants: offer}\npreset: team")]
    [InlineData("{preset: team, denied_hosts: [a]}")]
    public void Edit_StoredPolicy_KeepsItsSettings(string text)
    {
        var stored = LoadStored(text);

        var edited = PolicyTextEditor.AddEntries(stored, "allow", ["{programs: [zfs]}"]);

        edited.Text.ShouldContain("zfs");
        Load(edited.Text).Settings.ShouldBe(stored.Settings);
    }

    [Fact]
    public void Revisions_AfterTheUpgrade_ChangeOnlyWithTheMeaning()
    {
        var unchanged = LoadStored(WrittenPresetSettings.TeamPolicyText);

        LoadStored(Bare + "settings: {root_logins: ordinary}").PresetDigest.ShouldBe(unchanged.PresetDigest);
        unchanged.PresetDigest.ShouldBe(PolicyPresetCatalog.Get("team").Digest);
        LoadStored(Bare).PresetDigest.ShouldNotBe(unchanged.PresetDigest);
        Load(Bare).DecisionRevision.ShouldNotBe(LoadStored(Bare).DecisionRevision);
        Load(Bare).ReadGrantRevision.ShouldNotBe(LoadStored(Bare).ReadGrantRevision);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void PolicyFile_BareTeam_HasTheWholePresetOnlyInANewInstallation(bool isNew)
    {
        var file = Path.GetTempFileName();
        File.WriteAllText(file, Bare);
        var provider = PolicyDataProvider.Open(file, TimeProvider.System);
        provider.IsNewInstallation = isNew;

        var active = provider.Current;
        File.Delete(file);

        (active.Settings.ShouldOfferReadGrants, active.Settings.ProtectsRootLogins).ShouldBe((isNew, true));
        WorkerPresetRules.UsesWholePreset(WorkerPolicyLabel.ForFile(active), active, isNew).ShouldBe(isNew);
    }

    [Theory]
    [InlineData(Bare, true)]
    [InlineData(Bare + "# The worker's own limits\n", false)]
    public void WorkerFile_UpgradedInstallation_HasTheWholePresetOnlyIfAdminsAcceptedItsText(string file, bool expected) =>
        WorkerPresetRules.UsesWholePreset(WorkerPolicyLabel.ForFile(LoadStored(file)), Load(Bare), isNewInstallation: false).ShouldBe(expected);

    private static PolicyData Load(string text) => PolicyData.Load(text, out _).ShouldNotBeNull();

    private static PolicyData LoadStored(string text) => PolicyData.LoadStored(text, out _).ShouldNotBeNull();
}

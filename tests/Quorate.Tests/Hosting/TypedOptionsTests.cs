using System.Text.Json;
using Microsoft.Extensions.Configuration;

namespace Quorate.Tests.Hosting;

public sealed class TypedOptionsTests
{
    [Fact]
    public void Each_typed_property_is_the_setting_of_its_name()
    {
        foreach (var property in typeof(QuorateOptions).GetProperties())
        {
            var type = Nullable.GetUnderlyingType(property.PropertyType) ?? property.PropertyType;
            object[] values =
                type.IsEnum ? [.. Enum.GetValues(type).Cast<object>()]
                : type == typeof(TimeSpan) ? [TimeSpan.FromSeconds(7)]
                : [];
            foreach (object value in values.Where(static value => value is not QuorateClientCertificates.Default))
            {
                var (typed, written, setting) = (new QuorateOptions(), new QuorateOptions(), Settings.Find(property.Name)!);
                property.SetValue(typed, value);
                Assert.Null(setting.Put(written, $"{value}"));
                Assert.Equal((setting.Get(written), value), (setting.Get(typed), property.GetValue(written)));
            }
        }
    }

    [Fact]
    public void The_binder_keeps_either_form_and_an_invalid_string()
    {
        var options = new ConfigurationBuilder()
            .AddCommandLine(["Storage=tape", "BackupIntervalMs=5000", "LeaveTimeout=00:00:09"])
            .Build()
            .Get<QuorateOptions>()!;

        Assert.Equal(
            ("tape", 5000, 9000, -1),
            (options.Storage, options.BackupIntervalMs, options.LeaveTimeoutMs, options.MinSessionTimeout)
        );
    }

    [Fact]
    public void Serialized_options_have_no_second_form_that_overrides_an_edit()
    {
        static T Edit<T>(T options) => JsonSerializer.Deserialize<T>(JsonSerializer.Serialize(options).Replace("\"memory\"", "\"disk\""))!;

        Assert.Equal("disk", Edit(new QuorateOptions { Storage = "memory" }).Storage);
        Assert.Equal("disk", Edit(new QuorateGroupOptions { Storage = "memory" }).Storage);
        Assert.All(JsonSerializer.SerializeToElement(new QuorateOptions()).EnumerateObject(), static property =>
            Assert.Equal(TypedSettings.StoredNameOf(property.Name), property.Name)
        );
        Assert.Equal(5000, JsonSerializer.Deserialize<QuorateOptions>("""{"BackupInterval":"00:00:05"}""")!.BackupIntervalMs);
    }

    [Fact]
    public void Values_that_a_setting_cannot_hold_are_refused()
    {
        var options = new QuorateOptions { BackupInterval = TimeSpan.FromMilliseconds(int.MaxValue) };

        Assert.Throws<ArgumentOutOfRangeException>(() => options.BackupInterval += TimeSpan.FromMilliseconds(1));
        Assert.Throws<ArgumentOutOfRangeException>(() => options.StorageLevel = (QuorateStorageLevel)3);
        Assert.Throws<ArgumentException>(static () => QuoratePartitionGroup.Raft("a,b"));
    }

    [Fact]
    public void The_builder_adds_groups_to_the_configured_ones()
    {
        var typed = new QuorateOptions { Groups = "old=2" };
        typed.AddGroups(
            QuoratePartitionGroup.Raft("data").WithPartitions(1).WithPartitionBy(QuoratePartitionBy.Key).WithLabel("zone", "a"),
            QuoratePartitionGroup
                .PrimaryBackup("cache")
                .WithStorageLevel(QuorateStorageLevel.Memory)
                .WithReplicas(2)
                .WithMemoryBudget(1 << 20),
            QuoratePartitionGroup.Gossip("likes")
        );
        var written = new QuorateOptions
        {
            Groups =
                "old=2,data=1:raft:partition-by=key:label=zone=a,"
                + "cache:primary-backup:storage=memory:replicas=2:memoryBudget=1MiB,likes:gossip",
        };

        Assert.Null(typed.Check());
        Assert.Equivalent(written.WantedGroups(), typed.WantedGroups(), strict: true);
    }
}
